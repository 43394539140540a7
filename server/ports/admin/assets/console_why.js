// The busiest clients and subtrees, slow requests, and the diagnosis of common problems.
'use strict';

// ---- traffic ----

function traffic() {
  const operations = h('div'), prefixes = h('div'), connections = h('div'), calls = h('div', {class: 'stack'});
  const clients = h('div');
  $('view').append(isOnlyEtcd ? h('div', {class: 'stack'}, clients, calls) : h('div', {class: 'stack'}, clients, prefixes, h('div', {class: 'split even'}, operations, connections), calls));
  let before = null;
  return {name: 'traffic', everyMs: 2000, async refresh() {
    const [now, {core}] = await Promise.all([get('/v1/top'), get('/v1/why/slow')]);
    renew(clients, busiestClients(core));
    now.at = performance.now();
    const rateOf = (list, key, each, earlier = before) => {
      const old = earlier?.[list]?.find(other => other[key] === each[key]);
      return old && each.count >= old.count ? (each.count - old.count) * 1000 / (now.at - before.at) : null;
    };
    const rate = value => [value === null ? '-' : count.format(value) + ' /s', 'number'];
    const most = now.prefixes.length ? now.prefixes[0].count : 1;
    renew(prefixes, panel('The busiest parts of the tree', table(['Subtree', '', 'Requests', 'Rate', 'Writes', 'Bytes', 'Maximum error'],
      now.prefixes.slice(0, 20).map(each => [treeLink(each.prefix), share(each.count, most), number(each.count),
        rate(rateOf('prefixes', 'prefix', each)), number(each.writes), [size(each.bytes), 'number'], number(each.count_error_max)]),
      'No requests yet.')));
    const sorted = [...now.operations].sort((left, right) => right.count - left.count);
    renew(operations, panel('Requests by operation', table(['Operation', 'Requests', 'Rate', 'Bytes'],
      sorted.map(each => [each.operation, number(each.count), rate(rateOf('operations', 'operation', each)), [size(each.bytes), 'number']]),
      'No requests yet.')));
    renew(connections, panel('Busiest connections', table(['Session', 'Address', 'Received', 'Outstanding'],
      now.connections.map(each => [mono(each.session_id), mono(each.address), number(each.received_count), number(each.outstanding_count)]),
      'No connections.')));
    renew(calls, ...callPanels(now.etcd, (list, key, each) => rate(rateOf(list, key, each, before?.etcd))));
    before = now;
  }};
}

/** Cells about sessions and budgets, which `conclave-etcd` lacks. */
const ofZooKeeper = (...cells) => isOnlyEtcd ? [] : cells;

/** The clients of all servers by their rate. The other panels show only this server, so a single one needs none. */
function busiestClients(core) {
  if (!(pulse.known?.members.length > 1)) return '';
  // The work for the writes of other servers appears under their names.
  const own = core.clients.filter(each => !each.address.startsWith('server ')).map(each => ({...each, server_id: pulse.known.server_id}));
  const clients = Map.groupBy([...own, ...core.other_clients], each => each.server_id + ' ' + each.address);
  const sum = (parts, field) => parts.reduce((total, each) => total + each[field], 0);
  const all = [...clients.values()].map(parts => ({...parts[0], rate: sum(parts, 'operations_per_s'), percent: sum(parts, 'core_percent')}))
    .sort((left, right) => right.rate - left.rate).slice(0, 10);
  const ofTenants = cell => all.some(each => each.tenant) ? [cell] : [];
  return panel('The busiest clients of the cluster', table(['Client', 'Rate', 'Server', ...ofTenants('Tenant'), ...ofZooKeeper('Session'), 'Core time'],
    all.map(each => [mono(each.address), [count.format(each.rate) + ' /s', 'number'], serverOf(each), ...ofTenants(each.tenant ?? 'default'),
      ...ofZooKeeper(mono(each.session_id)), [each.percent + ' %', 'number']]), 'No client is busy.'),
  h('p', {class: 'soft'}, 'These figures are estimates from samples. Connections of one host that use the same top-level name count together, ' +
    'under the busiest one. The other tables count only the requests at this server.'));
}

/** How much of the most, as a bar. */
function share(value, most) {
  return h('svg', {class: 'share', viewBox: '0 0 100 10', preserveAspectRatio: 'none', 'aria-hidden': 'true'},
    h('rect', {x: 0, y: 0, height: 10, width: 100 * value / Math.max(1, most)}));
}

// ---- slow requests ----

const stages = ['decode', 'queue', 'prepare', 'log', 'replicate', 'apply', 'reply'];

/** The stages of a request, side by side, in proportion. */
function stageBar(each) {
  let at = 0;
  const parts = stages.map((name, index) => {
    const width = 100 * each.stages_ms[name] / Math.max(1e-9, each.total_ms);
    const part = h('rect', {class: 's' + index, x: at, y: 0, height: 10, width});
    at += width;
    return part;
  });
  return h('svg', {class: 'share stages', viewBox: '0 0 100 10', preserveAspectRatio: 'none', role: 'img',
    'aria-label': stages.map(name => name + ' ' + count.format(each.stages_ms[name]) + ' ms').join(', ')}, parts);
}

const stageLegend = () => h('div', {class: 'legend'}, stages.map((name, index) => h('span', {class: 'stage s' + index}, name)));

function slowTable(requests) {
  return h('div', {class: 'zookeeper'}, stageLegend(), table(['When', 'Operation', 'Path', 'Total', 'Time by stage', 'Slowest stage', 'Session', 'Address'],
    requests.map(each => [ago(each.at_ms), each.operation, each.path ? treeLink(each.path) : '-', [shortTime(each.total_ms), 'number'],
      stageBar(each), [each.slowest_stage + ' ' + shortTime(each.stages_ms[each.slowest_stage]), 'still'], mono(each.session_id), mono(each.address)]),
    'No slow requests of ZooKeeper clients.'));
}

/** The clients that take the core's time, and the budgets that limit them. */
function loadPanel(core) {
  const limit = value => value === null ? '-' : number(value);
  return panel('Which clients use the core thread?', h('p', {}, sentence(core.answer)),
    table(['Client', ...ofZooKeeper('Session', 'Protocol'), 'Prefix', 'Core', '', 'Operations', ...ofZooKeeper('To halve its rate')],
      core.clients.filter(each => each.core_percent > 0).map(each => [mono(each.address), ...ofZooKeeper(mono(each.session_id || '-'), each.protocol),
        mono(each.prefix || '-'), [each.core_percent + ' %', 'number'], share(each.core_percent, 100),
        [count.format(each.operations_per_s) + ' /s', 'number'], ...ofZooKeeper(mono(each.command || '-'))]), 'No client uses 1 % or more of the core thread.'),
    core.budgets.length ? table(['Rate limit', 'Protocol', 'Reads /s', 'Writes /s', 'Bytes /s', 'Watches', 'Watch limit', 'Delayed requests'],
      core.budgets.map(each => [mono(each.prefix), each.protocol, limit(each.read_rate), limit(each.write_rate), limit(each.byte_rate),
        limit(each.watch_count), limit(each.watch_limit), number(each.delayed_count)])) : null);
}

function slow() {
  const shown = h('div'), load = h('div', {class: 'stack'});
  $('view').append(h('div', {class: 'stack'}, shown, load));
  return {name: 'slow', everyMs: 2000, async refresh() {
    const known = await get('/v1/why/slow');
    renew(shown, panel('Slow requests', h('p', {}, sentence(known.answer)), slowTable(known.requests), slowCallTable(known.etcd_calls)));
    renew(load, busiestClients(known.core), loadPanel(known.core));
  }};
}

// ---- why ----

function why() {
  const leader = h('div'), disk = h('div'), requests = h('div'), sessions = h('div'), lock = h('div', {class: 'zookeeper'}), expired = h('div');
  const search = pathSearch(path => { location.hash = '#/locks' + encodePath(path); });
  lock.append(panel('Who holds a lock, and who waits?', search.node));
  $('view').append(h('div', {class: 'stack'}, leader, lock, requests, disk, sessions, expired));
  return {name: 'why', everyMs: 3000, async refresh() {
    search.set('/');
    const [noLeader, disks, slowOnes] = await Promise.all(['no-leader', 'disk', 'slow'].map(each => get('/v1/why/' + each)));
    renew(leader, leaderPanel(noLeader));
    renew(disk, diskPanel(disks));
    renew(requests, panel('Why are requests slow?', h('p', {}, sentence(slowOnes.answer)), slowTable(slowOnes.requests.slice(0, 5)),
      slowCallTable(slowOnes.etcd_calls.slice(0, 5))));
    if (!isOnlyEtcd) renew(sessions, panel('Why did sessions expire?', endedTable((await get('/v1/why/sessions')).sessions, 'expired')));
    const over = await getIfPermitted('/v1/why/leases?limit=20'), question = 'Which leases expired?';
    renew(expired, !over ? keysHidden(question) : over.leases.length ? panel(question, expiredTable(over)) : '');
  }};
}

function leaderPanel(known) {
  const link = each => each.is_self ? 'this server' : each.is_linked ? h('span', {class: 'good'}, 'connected')
    : h('span', {class: 'bad'}, each.last_error || 'not connected');
  const vote = each => !each.vote ? '-' : h('span', {class: each.vote.granted ? 'good' : 'warn'},
    (each.vote.granted ? 'granted' : each.vote.answer) + ', ' + epochWord + ' ' + each.vote.epoch);
  return panel('Why is there no leader?', h('p', {class: known.leader_id === null ? 'bad' : 'good'}, sentence(known.answer)),
    known.reasons.length > 1 ? h('ul', {}, known.reasons.map(each => h('li', {}, sentence(each)))) : null,
    h('p', {class: 'soft'}, 'This server\u2019s own vote: ' + (known.own_vote.candidate_id ? 'for server ' + known.own_vote.candidate_id +
      ' in ' + epochWord + ' ' + known.own_vote.epoch : 'none yet')),
    table(['Server', 'Voter', 'Connection', 'Reported state', 'Its vote for this server', 'Address'], known.members.map(each => [each.server_id,
      each.is_voter ? 'yes' : 'no', link(each),
      !each.is_self && !each.is_linked ? h('span', {class: 'bad'}, 'down') : each.says ? each.says.role + (each.says.leader_id ? ', leader ' + each.says.leader_id : '') : '-',
      vote(each), mono(plainAddress(each.address))]), 'No members.'),
    known.elections.length ? h('details', {}, h('summary', {}, 'Elections seen by this server'), table(['When', 'Duration', 'Leader', isOnlyEtcd ? 'Term' : 'Epoch'],
      known.elections.map(each => [ago(each.at_ms), [duration(each.took_ms), 'number'], number(each.leader_id), number(each.epoch)]))) : null);
}

function diskPanel(known) {
  const most = Math.max(0.001, ...known.servers.map(each => each.p99_ms));
  return panel('Which disk is slow?', h('p', {}, sentence(known.answer)), table(
    ['Server', 'Log sync p99', '', 'p50', 'Maximum', 'Recent mean', 'Syncs', 'Reported'], known.servers.map(each => [each.server_id,
      [shortTime(each.p99_ms), 'number'], share(each.p99_ms, most), [shortTime(each.p50_ms), 'number'],
      [shortTime(each.max_ms), 'number'], [each.recent_count ? shortTime(each.recent_mean_ms) : '-', 'number'],
      number(each.sync_count), duration(each.age_ms) + ' ago']), 'No server has reported yet.'));
}
