// The leases, watchers, locks and calls of etcd clients.
'use strict';

const clientOf = each => !each.address ? [h('span', {class: 'soft'}, 'not known here'), 'still']
  : [h('span', {}, each.user ? h('b', {}, each.user + ' ') : null, h('span', {class: 'mono'}, each.address)), 'still'];
const timeToLive = lease => [lease.ttl_s ? duration(lease.ttl_s * 1000) : '-', 'number'];
const timeLeft = lease => [lease.expires_in_ms === null ? '-' : duration(lease.expires_in_ms), 'number'];
const keyList = (list, hasMore) => h('div', {class: 'owned'}, list.length ? list.map(each => h('div', {}, keyLink(keyId(each)))) : 'none', hasMore ? 'and more' : null);

/** Buttons for a listing whose pages each name the beginning of the next; '' is the first. */
function pageButtons(at, next, turn) {
  const button = (text, to) => h('button', {type: 'button', 'data-key': text, onclick: () => { turn(to); refreshNow(); }}, text);
  return h('div', {class: 'tabs'}, at ? button('First page', '') : null, next ? button('Next page', next) : null);
}

// ---- leases ----

const expiredTable = known => table(['Lease', 'Deleted keys', 'Expired', 'Time to live', 'Client'], known.leases.map(each => [mono(each.lease_id),
  keyList(each.keys, each.has_more_keys), [duration(Math.max(0, each.age_ms)) + ' ago', 'still'], timeToLive(each), clientOf(each)]), 'No lease has expired since this server started.');

function leases(rest) {
  const detail = h('div'), rows = h('div'), expired = h('div');
  let chosen = idInHash(rest), from = '', after = '';

  async function leaseCard() {
    const known = await get('/v1/leases/' + chosen + '?from=' + from).catch(unlessMissing);
    if (!known) return h('div', {class: 'card'}, 'Lease ', h('code', {}, chosen), ' has ended.');
    return panel(h('span', {}, 'Keys of lease ', h('code', {}, known.lease_id)), keyList(known.keys),
      pageButtons(from, known.next_from && keyId(known.next_from), to => { from = to; }));
  }

  return etcdView({name: 'leases', select(below) { chosen = idInHash(below); from = ''; }, async refresh() {
    const [page, over, one] = await Promise.all([get('/v1/leases?after=' + (after || 0)), get('/v1/why/leases?limit=20'), chosen ? leaseCard() : '']);
    renew(detail, one);
    renew(rows, panel('Leases', table(['Lease', 'Keys', 'Time to live', 'Expires in', 'Client'], page.leases.map(each =>
      [leaseLink(each.lease_id), keyList(each.keys, each.next_from), timeToLive(each), timeLeft(each), clientOf(each)]), 'No leases.'),
    page.leases.some(each => each.expires_in_ms === null) ? h('p', {class: 'soft'}, 'Only the leader knows when a lease expires.') : null,
    pageButtons(after, page.next_after, to => { after = to; })));
    renew(expired, panel('Expired lately', expiredTable(over)));
  }}, detail, rows, expired);
}

// ---- watchers ----

function rangeOf(watcher) {
  const [first, end] = [watcher.key, watcher.range_end].map(keyId), afterPrefix = bytesOf(watcher.key);
  afterPrefix[afterPrefix.length - 1]++;
  if (first === '%00' && end === '%00') return 'all keys';
  const extent = !end ? '' : end === '%00' ? ' and all later keys' : end === idOfBytes(afterPrefix) ? ' as a prefix' : ' to ' + keyName(end);
  return h('div', {class: 'owned'}, keyLink(first), h('span', {class: 'soft'}, extent));
}

function watchers() {
  const rows = h('div'), found = h('span', {class: 'soft', role: 'status'});
  const filter = h('input', {type: 'search', placeholder: 'Key, host or user', 'aria-label': 'Filter watchers', oninput: () => refreshNow()});
  return etcdView({name: 'watchers', async refresh() {
    const text = filter.value, page = await get('/v1/key-watchers?match=' + idOfText(text.trim()));
    if (text !== filter.value) return;
    found.textContent = page.watchers.length + ' of ' + (page.is_complete ? '' : 'at least ') + count.format(page.matching_count);
    renew(rows, panel('Watchers at this server', table(['Keys', 'State', 'Client', 'Unsent'], page.watchers.map(each => [rangeOf(each),
      each.is_behind ? ['behind', 'warn'] : ['up to date', 'still'], clientOf(each), [size(each.unsent_bytes), 'number']]), text ? 'No watcher matches.' : 'No watchers.')));
  }}, h('div', {class: 'path'}, filter, found), rows);
}

// ---- parts of other views ----

function keyLocks() {
  const title = 'Locks and elections of etcd clients', node = h('div', {class: 'stack'});
  const contender = each => [[each.identifier ? h('b', {}, keyName(keyId(each.identifier))) : '-', 'clipped'], clientOf(each), leaseLink(each.lease_id), timeLeft(each)];
  let chosen = null;
  const chooser = id => h('button', {type: 'button', class: 'mono', 'data-key': 'lock-' + id, 'aria-pressed': String(id === chosen),
    onclick: () => { chosen = id; refreshNow(); }}, keyName(id));
  const queueCard = (id, queue) => panel(h('span', {class: 'mono key'}, keyName(id)), h('p', {class: 'key'}, sentence(queue.answer)),
    table(['', 'Contender', 'Client', 'Lease', 'Expires in'], queue.contenders.map((each, index) =>
      [index ? ['waits, place ' + index, 'still'] : ['holds it', 'good still'], ...contender(each)]), 'No contenders.'));

  /** Nothing unless a lock of etcd clients has the name of that path, with or without its slash, and no znode has it. */
  async function cardOfName(path) {
    if (await get('/v1/children' + encodePath(path) + '?limit=1').then(() => true, problem => problem.status !== 404)) return null;
    for (const id of [path, path.slice(1)].map(idOfText)) {
      const queue = await getIfPermitted('/v1/why/key-lock?name=' + id);
      if (queue?.contenders.length) return queueCard(id, queue);
    }
    return null;
  }

  return {node, cardOfName, async refresh() {
    const page = await getIfPermitted('/v1/key-locks');
    if (!page) return renew(node, keysHidden(title));
    const queue = chosen && await get('/v1/why/key-lock?name=' + chosen);
    renew(node, queue ? queueCard(chosen, queue) : '',
    page.is_complete && !page.locks.length && !isOnlyEtcd ? '' : panel(title, table(['Lock', 'Holder', 'Client', 'Lease', 'Expires in', 'Waiting'], page.locks.map(each =>
      [chooser(keyId(each.name)), ...each.holder ? contender(each.holder) : ['-', '-', '-', '-'], number(each.waiter_count)]), 'None found.'),
    page.is_complete ? null : h('p', {class: 'soft'}, 'The list is incomplete.', h('span', {class: 'zookeeper'}, ' conclave why lock -kv NAME shows any lock.'))));
  }};
}

function onlyKeyLocks() {
  const {node, refresh} = keyLocks();
  $('view').append(node);
  return {name: 'locks', everyMs: 2000, refresh};
}

/** `rate(list, key, entry)` makes the cell with the rate of an entry. */
function callPanels(top, rate) {
  if (!top.methods.length && !isOnlyEtcd) return [];
  const talkers = (list, key, head, name) => table([head, 'Calls', 'Rate', 'Writes', 'Bytes'], top[list].slice(0, 20).map(each =>
    [name(each[key]), number(each.count), rate(list, key, each), number(each.writes), [size(each.bytes), 'number']]), 'No calls yet.');
  const title = 'The busiest folders of keys';
  return [top.prefixes ? panel(title, talkers('prefixes', 'prefix', 'Folder', text => keyLink(idOfText(text)))) : keysHidden(title),
    h('div', {class: 'split even'},
      panel('Calls of etcd clients', table(['Method', 'Calls', 'Rate', 'Failed'], [...top.methods].sort((left, right) => right.count - left.count).map(each =>
        [each.method, number(each.count), rate('methods', 'method', each), number(each.failed_count)]), 'No calls yet.')),
      panel('Busiest hosts of etcd clients', talkers('hosts', 'host', 'Host', mono)))];
}

const slowCallTable = calls => !calls.length ? null : h('div', {}, h('h3', {}, 'Calls of etcd clients'), table(['When', 'Method', 'Key', 'Total', 'Error', 'Address'],
  calls.map(each => [ago(each.at_ms), each.method, each.key ? keyList([each.key]) : '-', [shortTime(each.total_ms), 'number'], each.error || '-', mono(each.address)])));
