// The usage of each tenant, beside its limits.
'use strict';

/** A cell that warns from four fifths of the limit on. */
function usedOf(used, limit, format) {
  const isNear = limit !== null && used > 0.8 * limit;
  return [format(used) + (limit === null ? '' : ' of ' + format(limit)), isNear ? 'number warn' : 'number'];
}

function tenants() {
  const rows = h('div');
  $('view').append(rows);
  const row = each => [
    [h('span', {}, h('b', {}, each.name), each.has_space_alarm ? h('span', {class: 'bad'}, ' NOSPACE') : null), 'still'],
    usedOf(each.bytes, each.limits.bytes, size), number(each.znode_count), number(each.key_count), number(each.session_count),
    usedOf(each.connection_count, each.limits.connections, count.format), usedOf(each.watch_count, each.limits.watches, count.format),
    number(each.request_count), number(each.delayed_count)];
  return {name: 'tenants', everyMs: 2000, async refresh() {
    const page = await get('/v1/tenants');
    renew(rows, panel('Tenants',
      table(['Tenant', 'Size', 'Znodes', 'Keys', 'Sessions', 'Connections', 'Watches', 'Requests', 'Delayed'], page.tenants.map(row)),
      h('p', {class: 'soft'}, 'The last four columns count at this server. The other views show the tenant default. ',
        h('code', {}, 'conclave tenant'), ' creates tenants and sets their limits.')));
  }};
}
