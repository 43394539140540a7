// Searches, exports, watches and changes keys, with the dialogs and the view that do so for nodes.
'use strict';

const describePrefix = id => id ? keyName(id) + '*' : 'all keys';

/** A field for a key or a prefix. A key that it was given keeps its bytes, also if it is extended or shortened. */
function keyField(label, id, attributes = {}) {
  const node = h('input', {placeholder: label, 'aria-label': label, spellcheck: 'false', autocapitalize: 'off', autocomplete: 'off', ...attributes});
  const set = given => { id = given; node.value = keyName(id); };
  set(id);
  const idOfName = name => name.replace(/\\x([0-9A-F]{2})|[^]/gu, (part, hex) => hex ? idOfBytes([parseInt(hex, 16)]) : idOfText(part));
  return {node, set, id() {
    const shown = keyName(id), hasEscapes = idOfText(shown) !== id;
    return node.value.startsWith(shown) ? id + idOfText(node.value.slice(shown.length)) : (hasEscapes ? idOfName : idOfText)(node.value);
  }};
}

function searchKeys(below) {
  const prefix = keyField('Prefix', below);
  searchDialog('Search keys', {placeholder: 'Part of the key', autofocus: true}, prefix.node, async (text, matches, signal, report) => {
    const query = '/v1/keys?prefix=' + prefix.id() + '&search=' + idOfText(text);
    const summary = () => 'Keys found: ' + matches.childElementCount + (prefix.id() ? ' in ' + describePrefix(prefix.id()) : '') + '.';
    for (let from = ''; from !== null;) {
      const room = subtreeLimits.matchCount - matches.childElementCount;
      if (!room) return summary() + ' The search stopped here: give a longer prefix or text.';
      const page = await ask(query + '&limit=' + room + '&from=' + from, {signal});
      signal.throwIfAborted();
      matches.append(...page.entries.map(each => h('div', {}, keyLink(keyId(each.key)))));
      from = page.next_from && keyId(page.next_from);
      report(summary() + ' Reading ...');
    }
    return summary();
  });
}

function exportKeys(prefix) {
  workDialog('Export ' + describePrefix(prefix))(async (signal, report) => {
    const {file} = await download('/v1/key-export?prefix=' + prefix, 'Use etcdctl get --prefix -w json.', signal, report);
    const [, revision, keyCount] = (await file.slice(-200).text()).match(/"revision":(\d+).*"count":(\d+)/);
    const name = 'keys-' + revision + '.json';
    saveFile(name, [file]);
    return 'Keys exported: ' + count.format(keyCount) + ', at revision ' + revision + '. ' + name + ' has the form of etcdctl get -w json.';
  });
}

function changes(rest) {
  const field = keyField('Prefix', idInHash(rest), {id: 'path'});
  const list = changeList(['Key', 'Revision', 'Value'], told => [keyLink(keyId(told.key)), told.revision, told.value, kubernetesValue(told.value)?.title]);
  const select = below => {
    field.set(idInHash(below));
    list.follow('/v1/key-events?prefix=' + field.id(), describePrefix(field.id()));
  };
  select(rest);
  return etcdView({name: 'changes', select, leave: list.stop, refresh: () => get('/v1/keys?limit=1&deleted')},     // asks for the permission
    h('form', {class: 'path', onsubmit: event => { event.preventDefault(); location.hash = '#/changes/' + field.id(); }},
      field.node, h('button', {type: 'submit'}, 'Go')), list.node);
}

// ---- writes ----

const writeKey = (method, id, revision, body) => ask('/v1/keys?key=' + id + '&mod_revision=' + revision, {method, body});

async function createKey(folder) {
  const key = keyField('Key', folder, {name: 'name', required: true}), value = textField('Value', '');
  if (await formDialog('Create a key', [h('label', {}, 'Key', key.node), value.node], 'Create', () => writeKey('PUT', key.id(), 0, value.text()), 'Created.')) {
    location.hash = '#/keys/' + key.id();
  }
}

/** After a conflict, the dialog compares the text with the other write. The next attempt replaces that write, and no later one. */
function editKey(id, change) {
  const value = textField('Value', asText(change.value)), conflict = h('div');
  let revision = change.mod_revision, replaced = asText(change.value);

  async function showConflict() {
    const [newest] = (await get('/v1/key-history?limit=1&key=' + id)).changes;
    revision = newest?.value ? newest.mod_revision : 0;
    if (revision) replaced = asText(newest.value);
    conflict.replaceChildren(...revision ? [h('p', {}, 'Save again to replace revision ' + revision + ' (-) with your text (+).'),
      differences(shape(newest.value, asText(newest.value), 'text').split('\n'), value.text().split('\n'))]
      : [h('p', {}, 'The key is deleted. Save again to create it, without a lease.')]);
  }

  const save = () => writeKey('PUT', id, revision, value.text()).catch(async problem => {
    if (problem.status === 412) await showConflict();
    throw problem;
  });
  return formDialog('Edit ' + keyName(id), [value.node, conflict], 'Save', save, 'Saved.', () => jsonWarning(replaced, value.text()));
}

async function deleteKey(id, change) {
  const detail = 'Revision ' + change.mod_revision + ', ' + size(bytesOf(change.value).length) + '. Its history remains until the next compaction.';
  if (await confirmed('Delete ' + keyName(id) + '?', detail, 'Delete')) await attempt(() => writeKey('DELETE', id, change.mod_revision), 'Deleted.');
}

const downloadValue = (id, change) => saveFile(keyName(id).split('/').at(-1) + '.' + change.mod_revision, [bytesOf(change.value)]);

/** Writes an old value as a new revision, unless the key changes while the user is asked. */
async function restoreValue(id, change) {
  const [newest] = (await get('/v1/key-history?limit=1&key=' + id)).changes;
  if (change.lease_id && change.lease_id !== newest.lease_id) {
    return notify('This value belonged to a lease. Without that lease, it could be a lock that never ends, so it is not restored.', true);
  }
  const detail = 'Its value becomes that of revision ' + change.mod_revision + ' again.' + (newest.value ? ' The current value stays in the history.' : '');
  if (await confirmed('Restore ' + keyName(id) + '?', detail, 'Restore')) {
    await attempt(() => writeKey('PUT', id, newest.value ? newest.mod_revision : 0, bytesOf(change.value)), 'Restored.');
  }
}
