// Changes of a node and its descendants, as they happen.
'use strict';

const eventsKept = 500;

function live(rest) {
  const state = h('span', {class: 'soft', role: 'status'}, '');
  const rows = h('tbody');
  const search = pathSearch(path => { location.hash = '#/live' + encodePath(path); });
  const recursive = h('input', {type: 'checkbox', id: 'recursive', checked: true, onchange: () => start()});
  const clear = h('button', {type: 'button', onclick: () => rows.replaceChildren()}, 'Clear');
  const filter = h('input', {type: 'search', placeholder: 'Filter by path', 'aria-label': 'Filter by path', oninput: () => [...rows.children].forEach(choose)});
  const waiting = [];         // changes while the list is paused, the newest last
  const pause = h('button', {type: 'button', 'aria-pressed': 'false', onclick: () => hold(!isHeld)}, 'Pause');
  let isHeld = false;
  let path = decodeTreePath(rest);
  let reading = null;     // aborts the stream
  let lastId = '';        // where it goes on when it has to connect again
  $('view').append(search.node, h('div', {class: 'path'}, h('label', {class: 'inline'}, recursive, ' include all descendants'), pause, clear, filter, state),
    h('div', {class: 'card scroll'}, h('h2', {}, 'Changes, the newest first'), h('table', {},
      h('thead', {}, h('tr', {}, ['Time', 'Event', 'Path', 'zxid', 'Data'].map(each => h('th', {scope: 'col'}, each)))), rows)));

  const choose = row => { row.hidden = !row.dataset.path.includes(filter.value.trim()); };

  function hold(isOn) {
    isHeld = isOn;
    if (!isHeld) rows.prepend(...waiting.splice(0).reverse());
    pause.setAttribute('aria-pressed', String(isHeld));
    pause.textContent = isHeld ? 'Continue' : 'Pause';
    while (rows.children.length > eventsKept) rows.lastChild.remove();
  }

  function put(row) {
    choose(row);
    if (!isHeld) return rows.prepend(row);
    waiting.push(row);
    if (waiting.length > eventsKept) waiting.shift();
    pause.textContent = 'Continue (' + waiting.length + ' new)';
  }

  function add(name, told) {
    const text = told.data === undefined ? '' : told.data === null ? 'null' : asText(told.data) ?? count.format(told.stat.data_length_bytes) + ' bytes';
    put(h('tr', {'data-path': told.path}, h('td', {class: 'mono'}, new Date().toISOString().slice(11, 23)), h('td', {class: 'kind ' + name}, name.replaceAll('_', ' ')),
      h('td', {}, treeLink(told.path)), h('td', {class: 'mono'}, told.zxid),
      h('td', {class: 'mono clipped', title: text}, text.slice(0, 200))));
    while (rows.children.length > eventsKept) rows.lastChild.remove();
  }

  function take(block) {
    const fields = Object.fromEntries(block.split('\n').filter(line => line && !line.startsWith(':'))
      .map(line => [line.slice(0, line.indexOf(':')), line.slice(line.indexOf(':') + 2)]));
    if (fields.id) lastId = fields.id;
    if (fields.event === 'ready') state.textContent = 'watching ' + path;
    else if (fields.event === 'reset') state.textContent = 'watching ' + path + '; earlier changes were missed and are not shown';
    else if (fields.event && fields.event !== 'end') add(fields.event, JSON.parse(fields.data));
  }

  async function read(signal) {
    const reply = await fetch('/v1/watch' + encodePath(path) + '?values' + (recursive.checked ? '&recursive' : ''),
      {headers: lastId ? {...credentials(), 'Last-Event-ID': lastId} : credentials(), signal});
    if (!reply.ok) throw new Problem(reply.status, (await reply.json()).detail);
    const reader = reply.body.pipeThrough(new TextDecoderStream()).getReader();
    let text = '';
    for (;;) {
      const {value, done} = await reader.read();
      if (done) return;
      const blocks = (text + value).split('\n\n');
      text = blocks.pop();
      blocks.forEach(take);
    }
  }

  async function start() {
    reading?.abort();
    const mine = reading = new AbortController();
    state.textContent = 'connecting ...';
    lastId = '';
    while (!mine.signal.aborted) {
      try {
        await read(mine.signal);
        state.textContent = 'stream closed, reconnecting ...';
      } catch (problem) {
        if (mine.signal.aborted) return;
        if (problem.status === 401) askForCredentials();
        state.textContent = problem.message;
      }
      await new Promise(resolve => setTimeout(resolve, 2000));
    }
  }

  start();
  return {name: 'live', everyMs: 5000,
    select(below) { path = decodeTreePath(below); rows.replaceChildren(); waiting.length = 0; hold(false); start(); },
    leave() { reading?.abort(); },
    async refresh() { search.set(path); }};
}
