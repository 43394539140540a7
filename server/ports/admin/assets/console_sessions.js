// Sessions with their nodes and watches, and locks with holders and waiters.
'use strict';

/** Where a client is: its address, and the server that it is connected to. */
const placeOf = each => each.address ? mono(each.address) : h('span', {class: 'soft'}, 'no connection known');

function serverOf(each) {
  if (each.server_id === null || each.server_id === undefined) return '-';
  if (each.server_id === pulse.known?.server_id) return pulse.known.members.length > 1 ? each.server_id + ' (here)' : 'here';
  const member = pulse.known?.members.find(other => other.server_id === each.server_id);
  const url = member && consoleOf(member);
  return url ? h('a', {href: url + '#/sessions'}, String(each.server_id)) : String(each.server_id);
}

/** Hosts with the most clients; a click shows the sessions of one. */
function hostList(hosts, choose) {
  if (hosts.length < 2) return null;
  return h('div', {class: 'hosts'}, h('span', {class: 'soft'}, 'Busiest hosts:'), hosts.slice(0, 8).map(each =>
    h('button', {type: 'button', 'data-key': 'host-' + each.host, onclick: () => choose(each.host)}, each.host + ' ', h('b', {}, count.format(each.session_count)))));
}

/** The heads of the table, each with its value of the parameter sort, and whether the first click puts the highest first. */
const sessionColumns = [['Client', 'address', false], ['Server', 'server', false], ['Session', 'id', false], ['Ephemeral nodes', 'ephemerals', true],
  ['Idle', 'idle', true], ['Expires in', 'expiry', false], ['Timeout', 'timeout', true], ['Requests', 'requests', true]];

function sessions() {
  const rows = h('div'), detail = h('div'), more = h('button', {type: 'button', hidden: true}, 'Next page');
  const first = h('button', {type: 'button', hidden: true}, 'First page');
  const hosts = h('div'), found = h('span', {class: 'soft', role: 'status'});
  let offset = 0, order = 'id', isDescending = false, chosen = null, typing = 0;
  const search = text => { filter.value = text; offset = 0; refreshNow(); };
  const filter = h('input', {type: 'search', id: 'filter', placeholder: 'Host, session or path of an ephemeral node', 'aria-label': 'Filter sessions',
    oninput: () => { clearTimeout(typing); typing = setTimeout(() => search(filter.value), 200); }});
  more.addEventListener('click', () => { offset += pageSize; refreshNow(); });
  first.addEventListener('click', () => { offset = 0; refreshNow(); });
  const sorter = ([title, name, beginsHigh]) => h('button', {type: 'button', class: 'sorter', 'data-key': 'sort-' + name,
    'data-sort': name !== order ? null : isDescending ? 'descending' : 'ascending',
    onclick: () => { isDescending = name === order ? !isDescending : beginsHigh; order = name; offset = 0; refreshNow(); }}, title);
  const query = () => new URLSearchParams({limit: pageSize, offset, sort: order, descending: isDescending, match: filter.value.trim()}).toString();
  const ended = h('div'), busiest = h('div');
  $('view').append(h('div', {class: 'stack'}, h('div', {class: 'path'}, filter, found), hosts, detail, busiest,
    h('div', {class: 'card', id: 'sessions'}, h('h2', {}, 'Sessions'), rows, h('div', {class: 'path'}, first, more)), ended));
  return {name: 'sessions', everyMs: 2000, async refresh() {
    const text = filter.value.trim(), asked = query();
    const page = await get('/v1/sessions?' + asked);
    if (asked !== query()) return;
    more.hidden = offset + pageSize >= page.matching_count;
    first.hidden = !offset;
    found.textContent = count.format(page.matching_count) + (page.matching_count === 1 ? ' session' : ' sessions');
    renew(hosts, ...[hostList(page.hosts, search)].filter(Boolean));
    const chooser = id => h('button', {type: 'button', class: 'mono', 'data-key': id, 'aria-pressed': String(id === chosen),
      onclick: () => { chosen = id; refreshNow(); }}, id);
    const time = ms => [ms === null || ms === undefined ? '-' : duration(ms), 'number'];
    renew(rows, table([...sessionColumns.map(sorter), 'Last zxid'],
      page.sessions.map(each => {
        const at = each.connection;
        return [placeOf(each), serverOf(each), chooser(each.session_id), number(each.ephemeral_count), time(at?.idle_ms),
          time(each.expires_in_ms), time(each.timeout_ms), number(at?.received_count), mono(at?.last_zxid)];
      }), text ? 'No session matches.' : 'No sessions.'));
    const [over, {core}] = await Promise.all([get('/v1/why/sessions?closed'), get('/v1/why/slow')]);
    renew(busiest, busiestClients(core));
    renew(ended, panel('Ended lately', endedTable(over.sessions.slice(0, 20), 'ended')));
    if (chosen) renew(detail, await sessionCard(chosen, refreshNow));
  }};
}

function endedTable(ended, verb) {
  return table(['Session', 'Reason', 'Ended', 'Silent for', 'Timeout', 'Address', 'Ephemeral nodes'], ended.map(each => [
    mono(each.session_id), h('span', {class: each.how === 'expired' ? 'warn' : 'soft'}, each.how), ago(each.at_ms),
    [each.silent_ms === null ? '-' : duration(each.silent_ms), 'number'], [duration(each.timeout_ms), 'number'], mono(each.address || '-'),
    each.ephemeral_count ? h('details', {}, h('summary', {}, count.format(each.ephemeral_count)),
      each.ephemerals.map(path => h('div', {class: 'mono'}, path))) : 'none']), 'No session has ' + verb + ' since this server started.');
}

async function endSession(id, then) {
  if (await confirmed('End session ' + id + '?', 'The server deletes its ephemeral nodes. Its client gets the error that the session has expired.', 'End session')) {
    if (await attempt(() => ask('/v1/sessions/' + id, {method: 'DELETE'}), 'Session ended.')) then();
  }
}

async function sessionCard(id, then) {
  try {
    const known = await get('/v1/sessions/' + id);
    return panel(h('span', {}, 'Session ', h('code', {}, id)), h('table', {}, h('tbody', {},
      h('tr', {}, h('th', {}, 'Ephemeral nodes'), h('td', {}, known.ephemerals.length ? known.ephemerals.map(path => h('div', {}, treeLink(path))) : 'none')),
      h('tr', {}, h('th', {}, 'Watches'), h('td', {}, known.watches.length
        ? known.watches.map(each => h('div', {}, treeLink(each.path), ' ', h('span', {class: 'soft'}, each.kind)))
        : known.connection ? 'none' : 'known only to the client\'s server')))),
    may.operate ? h('div', {class: 'tabs'}, h('button', {type: 'button', class: 'danger', 'data-key': 'end', onclick: () => endSession(id, then)}, 'End session')) : null);
  } catch (problem) {
    if (problem.status !== 404) throw problem;
    return h('div', {class: 'card'}, 'Session ', h('code', {}, id), ' has ended.');
  }
}

// ---- locks ----

function locks(rest) {
  const rows = h('div'), detail = h('div');
  const search = pathSearch(path => { location.hash = '#/locks' + encodePath(path); });
  let chosen = rest && rest !== '/' ? decodeTreePath(rest) : null;
  const onKeys = keyLocks();
  $('view').append(h('div', {class: 'stack'}, search.node, detail, rows, onKeys.node));
  rows.className = 'stack';
  return {name: 'locks', everyMs: 2000,
    select(below) { chosen = below && below !== '/' ? decodeTreePath(below) : null; detail.replaceChildren(); },
    async refresh() {
      search.set(chosen || '/');
      const page = await get('/v1/locks?limit=100&details');
      const link = path => h('a', {href: '#/locks' + encodePath(path), class: 'mono', 'data-key': path}, path);
      const listed = (title, heads, isLock, empty) => {
        const shown = page.locks.filter(each => each.is_lock === isLock);
        return shown.length || isLock ? panel(title, table(heads, shown.map(each => [link(each.path), contenderName(each.holder, each.identifier), placeOf(each),
          serverOf(each), number(isLock ? each.waiter_count : each.waiter_count + 1)]), empty)) : null;
      };
      renew(rows, ...[listed('Locks and elections', ['Lock', 'Holder', 'Client', 'Server', 'Waiting'], true, 'No locks on nodes.'),
        listed('Groups and queues', ['Node', 'First', 'Client', 'Server', 'Members'], false, '')].filter(Boolean));
      if (chosen) renew(detail, await onKeys.cardOfName(chosen) ?? await lockCard(chosen));
      await onKeys.refresh();
    }};
}

/** A contender by the name in its data, if there is one, and the name of its node without random numbers. */
function contenderName(node, identifier) {
  const short = node.replace(/^_c_[0-9a-f-]{36}-/, '').replace(/^[0-9a-f]{32}(?=__)/, '');
  return h('span', {title: node}, identifier ? h('b', {}, identifier) : null, identifier ? ' ' : null, h('span', {class: 'mono soft'}, short));
}

async function lockCard(path) {
  try {
    const known = await get('/v1/why/lock' + encodePath(path));
    const row = (each, place) => [[place, 'still'], contenderName(each.name, each.identifier), placeOf(each), serverOf(each),
      [each.readable ? duration(each.age_ms) : '-', 'number'], mono(each.session_id), each.readable ? h('a', {href: '#/tree' + encodePath(join(path, each.name))}, 'node') : '-'];
    const holds = known.is_lock ? 'holds it' : 'first';
    const waits = index => known.is_lock ? 'waits, place ' + (index + 1) : 'place ' + (index + known.holders.length + 1);
    const first = known.holders[0];
    const answer = !first ? sentence(known.answer) : !known.is_lock ? 'This is a group or a queue: its znodes are not named like a lock or an election.'
      : ['Held by ', contenderName(first.name, first.identifier), first.address ? ' at ' + first.address : '', first.readable ? ' (in the queue for ' + duration(first.age_ms) + ')' : '',
        known.holders.length > 1 ? ' and ' + (known.holders.length - 1) + ' more readers' : '', '. Waiting: ' + known.waiters.length + '.'];
    return panel(h('span', {class: 'mono'}, path), h('p', {}, answer), table(['', 'Contender', 'Client', 'Server', 'In the queue', 'Session', ''],
      [...known.holders.map(each => row(each, h('span', {class: 'good'}, holds))),
        ...known.waiters.map((each, index) => row(each, waits(index)))], 'No contenders.'));
  } catch (problem) {
    if (problem.status !== 404 && problem.status !== 403) throw problem;
    return h('div', {class: 'card warn'}, problem.message);
  }
}
