// The servers of the ensemble in detail, and the configuration of this one.
'use strict';

async function handOver(id) {
  if (await confirmed('Hand over leadership to server ' + id + '?', 'Server ' + id + ' becomes the leader. Clients stay connected.', 'Hand over')) {
    await attempt(() => ask('/v1/leadership', {method: 'POST', body: JSON.stringify({server_id: id})}), 'Handover to server ' + id + ' started.');
  }
}

function memberTable(known, disks) {
  const canHandOver = may.operate && known.leader_id !== null;
  const hasWeights = known.members.some(each => each.weight !== 1);
  const name = each => {
    const url = each.is_self ? null : consoleOf(each);
    return h('span', {}, url ? h('a', {href: url + location.hash}, serverName(each)) : serverName(each),
      each.is_self ? h('span', {class: 'soft'}, ' (this server)') : null);
  };
  const action = each => canHandOver && !each.is_leader && each.is_voter && ['in_sync', 'behind'].includes(each.state)
    ? h('button', {type: 'button', 'data-key': 'lead-' + each.server_id, onclick: () => handOver(each.server_id)}, 'Make leader') : '';
  const state = each => {
    const [text, level] = stateOf(each);
    return h('span', {class: level}, text);
  };
  const lag = each => each.lag_transactions === null || each.state === 'down' ? '-'
    : each.behind_ms ? shortTime(each.behind_ms) + ', ' + count.format(each.lag_transactions) + ' transactions' : 'none';
  const contact = each => each.is_self ? '-' : each.last_contact_ms === null ? 'never' : each.last_contact_ms < 3000 ? 'now' : duration(each.last_contact_ms) + ' ago';
  const disk = each => disks.find(other => other.server_id === each.server_id);
  const uptime = each => each.started_at_ms && each.state !== 'down' ? duration(Math.max(0, Date.now() + past.clockMs - each.started_at_ms)) : '-';
  const columns = [['Server', name], ['Role', roleOf], ['State', state], ['Lag', each => [lag(each), 'number']], ['Last contact', each => [contact(each), 'number']],
    ['Log sync p99', each => [disk(each) ? shortTime(disk(each).p99_ms) : '-', 'number']], ['Uptime', each => [uptime(each), 'number']],
    hasWeights ? ['Weight', each => number(each.weight)] : null, ['Address', each => mono(plainAddress(each.address))], canHandOver ? ['', action] : null].filter(Boolean);
  return table(columns.map(([head]) => head), known.members.map(each => columns.map(([, cell]) => cell(each))), 'No members.');
}

/** Facts by their names in the API: durations and sizes with units, and only what says something. */
function factRows(known) {
  const show = (key, value) => key.endsWith('_ms') ? [key.slice(0, -3), duration(value)]
    : key.endsWith('_bytes') ? [key.slice(0, -6) + ' size', size(value)] : [key, typeof value === 'number' ? count.format(value) : String(value)];
  return Object.entries(known).filter(([key, value]) => value !== null && typeof value !== 'object' && value !== false && !(key === 'leaderless_ms' && !value)
    && !(key.includes('epoch') && !value)).map(([key, value]) => {
    const [name, text] = show(key, value);
    return h('tr', {}, h('th', {scope: 'row'}, name.replaceAll('_', ' ')), h('td', {class: 'mono'}, text));
  });
}

function ensemble() {
  const facts = h('tbody'), events = h('tbody'), members = h('div');
  const counted = h('div', {class: 'card scroll', hidden: true}, h('h2', {}, 'Elections and replication since the start'), h('table', {}, events));
  $('view').append(h('div', {class: 'stack'}, members, isOnlyEtcd ? null : backupPanel(), h('div', {class: 'split even zookeeper'},
    h('div', {class: 'card scroll'}, h('h2', {}, 'What this server knows'), h('table', {}, facts)), counted)));
  return {name: 'ensemble', everyMs: 1000, async refresh() {
    const [known, disks] = await Promise.all([get('/v1/ensemble'), get('/v1/why/disk')]);
    const health = {ok: 'good', degraded: 'warn', failing: 'bad'}[known.health.status];
    renew(members, panel('Members', h('p', {class: health}, sentence(known.health.answer)), memberTable(known, disks.servers)));
    facts.replaceChildren(...factRows(known));
    const happened = Object.entries(known.events).filter(([, value]) => value !== 0);
    counted.hidden = !happened.length;
    events.replaceChildren(...happened.map(([key, value]) => h('tr', {}, h('th', {scope: 'row'}, key.replaceAll('_', ' ')), h('td', {class: 'number'}, count.format(value)))));
  }};
}

// ---- configuration ----

function configuration() {
  const changed = h('tbody'), others = h('tbody'), level = h('p', {class: 'soft'});
  const filter = h('input', {type: 'search', 'aria-label': 'Filter by key or value', placeholder: 'Filter by key or value', oninput: () => draw()});
  let known = {effective: {}, changed: []};
  const draw = () => {
    const text = filter.value.trim().toLowerCase();
    const rows = Object.entries(known.effective).filter(([key, value]) => (key + '=' + value).toLowerCase().includes(text));
    const row = ([key, value]) => h('tr', {}, h('th', {scope: 'row', class: 'mono'}, key), h('td', {class: 'mono'}, value || h('span', {class: 'soft'}, 'not set')));
    const isChanged = ([key]) => known.changed.includes(key);
    const none = text => h('tr', {}, h('td', {class: 'soft'}, text));
    const fill = (body, content, empty) => body.replaceChildren(...content.length ? content.map(row) : [none(empty)]);
    fill(changed, rows.filter(isChanged), text ? 'None matches.' : 'None.');
    fill(others, rows.filter(each => !isChanged(each)), 'None matches.');
  };
  $('view').append(h('div', {class: 'stack'}, h('div', {class: 'path'}, filter),
    h('div', {class: 'card scroll'}, h('h2', {}, 'Configuration in effect'), level, h('h3', {}, 'Not the default'), h('table', {class: 'keys'}, changed),
      h('h3', {}, 'Defaults'), h('table', {class: 'keys'}, others))));
  return {name: 'configuration', everyMs: 10000, async refresh() {
    const [now, logging] = await Promise.all([get('/v1/configuration'), get('/v1/log-level')]);
    known = now;
    level.textContent = 'Log level: ' + logging.level;
    draw();
  }};
}
