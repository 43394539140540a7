// The largest subtrees and prefixes of keys, in a dialog.
'use strict';

/** `link` makes the first cell of a row. `query` names the root for /v1/sizes. */
function showSizes(title, query, link, hasHistory) {
  const columns = [['Count', each => each.count, number], ['Live size', each => each.live_bytes, bytes => [size(bytes), 'number']],
    ...hasHistory ? [['History', each => each.history_bytes, bytes => [size(bytes), 'number']]] : []];
  const rows = h('div');
  let largest = [], order = null;

  function draw() {
    const sorter = column => h('button', {type: 'button', class: 'sorter', 'data-key': column[0], 'data-sort': column === order ? 'descending' : null,
      onclick: () => { order = column; draw(); }}, column[0]);
    const sorted = order ? [...largest].sort((left, right) => order[1](right) - order[1](left)) : largest;
    renew(rows, table(['Name', ...columns.map(sorter)],
      sorted.map(each => [link(each.name), ...columns.map(([, valueOf, cell]) => cell(valueOf(each)))]), 'There is nothing below it.'));
  }

  workDialog('Sizes of ' + title, rows)(async signal => {
    const told = await ask('/v1/sizes?limit=200&' + query, {signal});
    largest = told.largest;
    draw();
    return 'In all, ' + count.format(told.total.count) + (hasHistory ? ' keys' : ' nodes') + ' have ' + size(told.total.live_bytes) +
      (hasHistory ? ', and ' + size(told.total.history_bytes) + ' of history. As for the quota, sizes include the overhead of each version.' : '.') + (told.has_hidden ? ' ACLs hide some subtrees from you.' : '');
  });
}

const showSubtreeSizes = path => showSizes(path, 'path=' + encodePath(path), name => treeLink(name.value), false);
const showPrefixSizes = prefix => showSizes(describePrefix(prefix), 'prefix=' + prefix, name => keyLink(keyId(name)), true);
