// The keys of etcd clients: a tree by slashes, and the history of a key.
'use strict';

// A key is any bytes. The page holds it as an id: its percent-encoded form, which fits into a link and into a query.
const idOfBytes = bytes => Array.from(bytes, byte => /[\w/.-]/.test(String.fromCharCode(byte)) ? String.fromCharCode(byte)
  : '%' + byte.toString(16).toUpperCase().padStart(2, '0')).join('');
const keyId = data => idOfBytes(bytesOf(data));
const idOfText = text => idOfBytes(new TextEncoder().encode(text));
const idInHash = rest => rest.slice(1).replace(/%[0-9a-f]{2}|[^]/giu, part => /^%../.test(part) ? idOfBytes([parseInt(part.slice(1), 16)]) : idOfText(part));

/** A key as text. Invisible characters, and bytes that are not UTF-8, are written as \xNN. */
function keyName(id) {
  const escaped = run => run.replaceAll('%', '\\x');
  return id.replace(/%([01].|7F)/g, '\\x$1').replace(/(%..)+/g, run => {
    try { return decodeURIComponent(run).replace(/[\p{Cc}\p{Bidi_Control}\u200b\ufeff]/gu, each => escaped(idOfText(each))); } catch { return escaped(run); }
  });
}

const keyLink = id => h('a', {href: '#/keys/' + id, class: 'mono key', 'data-key': 'key-' + id}, keyName(id) || '(top)');
const leaseLink = id => id ? h('a', {href: '#/leases/' + id, class: 'mono', 'data-key': 'lease-' + id}, id) : '-';

/** Resolves to nothing if keys are for operators only. */
const getIfPermitted = path => get(path).catch(problem => { if (problem.status !== 403) throw problem; return null; });

const keysHidden = title => panel(title, h('p', {}, 'etcd clients must authenticate, so only operators see their keys here.'),
  h('button', {type: 'button', 'data-key': 'unlock', onclick: openSignIn}, 'Sign in with the token'));

const usesEtcd = status => isOnlyEtcd || status.etcd.revision > 1 || status.etcd.lease_count + status.etcd.watcher_count > 0;

/** The frame of the views keys, changes, leases and watchers. Calls `view.refresh(revision)`, and hides the content without permission. */
function etcdView(view, ...content) {
  const summary = h('span', {class: 'soft'}), body = h('div', {class: 'stack', hidden: true}, content), refusal = h('div');
  const tab = title => h('a', {href: '#/' + title.toLowerCase() + '/', 'aria-current': title.toLowerCase() === view.name ? 'page' : null}, title);
  $('view').append(h('div', {class: 'bar'}, h('div', {class: 'parts'}, ['Keys', 'Changes', 'Leases', 'Watchers'].map(tab)), summary), refusal, body);
  return {...view, everyMs: 2000, async refresh() {
    const {etcd} = await get('/v1/status');
    summary.textContent = 'Keys: ' + count.format(etcd.key_count) + ', ' + size(etcd.size_bytes) + '. Revision ' + etcd.revision + '.' +
      (etcd.has_port ? '' : ' This server has no port for etcd clients (etcd.clientPort).');
    try {
      await view.refresh(etcd.revision);
      body.hidden = false;
    } catch (problem) {
      body.hidden ||= problem.status === 403;
      if (problem.status !== 403) throw problem;
    }
    renew(refusal, ...body.hidden ? [keysHidden('Keys are protected')] : []);
  }};
}

// ---- the tree ----

/** "", "/" and "/a/" for "/a/b". */
const foldersAbove = id => ['', ...[...id.matchAll(/\//g)].map(slash => id.slice(0, slash.index + 1))];

function keyTree(showsDeleted, onChoice) {
  const pageCounts = new Map([['', 1], ['/', 1]]);     // of the open folders
  const node = h('div', {class: 'card tree', role: 'tree', 'aria-label': 'Keys'});
  const totals = keyTotals(node);
  let selected = '', mustScroll = false, readings = 0;
  const readPage = (prefix, from, limit) => get('/v1/keys?prefix=' + prefix + '&from=' + from + '&limit=' + limit + '&deleted=' + showsDeleted());
  const setPages = (id, pages) => { pages ? pageCounts.set(id, pages) : pageCounts.delete(id); refreshNow(); };

  async function row(prefix, entry) {
    const id = keyId(entry.key), isFolder = entry.type === 'folder', isOpen = isFolder && pageCounts.has(id);
    return h('li', {role: 'none'}, h('button', {type: 'button', class: 'item ' + entry.type, role: 'treeitem', 'data-key': entry.type + id, tabindex: -1,
      'aria-selected': String(!isFolder && id === selected), 'aria-expanded': isFolder ? String(isOpen) : null,
      onclick: () => { onChoice(id); if (isFolder) setPages(id, isOpen ? 0 : 1); else location.hash = '#/keys/' + id; }},
    !isFolder ? '\u00a0\u00a0' : isOpen ? '\u25be ' : '\u25b8 ', h('span', {}, keyName(id.slice(prefix.length)) || '(this key)'),
    isFolder ? totals.label(id) : null), isOpen ? await folder(id) : null);
  }

  async function folder(prefix) {
    const entries = [];
    let from = '';
    for (let left = pageCounts.get(prefix); left > 0 && from !== null; left--) {
      const page = await readPage(prefix, from, pageSize);
      entries.push(...page.entries);
      from = page.next_from && keyId(page.next_from);
    }
    const rows = entries.map(each => row(prefix, each));
    if (from) {
      rows.push(h('li', {role: 'none'}, h('button', {type: 'button', class: 'item', 'data-key': 'more' + prefix, tabindex: -1,
        onclick: () => setPages(prefix, pageCounts.get(prefix) + 1)}, '\u00a0\u00a0more ...')));
      // The way to the selected key is shown even if it is beyond these pages.
      const [far] = selected.startsWith(prefix) ? (await readPage(prefix, selected, 1)).entries : [];
      if (far && !entries.some(each => keyId(each.key) === keyId(far.key))) rows.push(row(prefix, far));
    }
    return h('ul', {role: 'group'}, rows.length ? await Promise.all(rows) : h('li', {class: 'soft'}, 'No keys.'));
  }

  node.addEventListener('keydown', event => {
    const items = [...node.querySelectorAll('.item')], step = {ArrowDown: 1, ArrowUp: -1}[event.key];
    if (step) items[items.indexOf(event.target) + step]?.focus();
    else if ({ArrowRight: 'false', ArrowLeft: 'true'}[event.key] === event.target.getAttribute('aria-expanded')) event.target.click();
    else return;
    event.preventDefault();
  });

  return {node: h('div', {}, node, totals.node),
    select(id) {
      [selected, mustScroll] = [id, true];
      for (const each of foldersAbove(id)) pageCounts.set(each, pageCounts.get(each) || 1);
    },
    async refresh(revision) {
      const mine = ++readings, content = await folder('');
      if (mine !== readings) return;
      renew(node, content);
      // The arrow keys move within the tree, so that Tab leaves it.
      (node.querySelector('[aria-selected="true"]') ?? node.querySelector('.item'))?.setAttribute('tabindex', 0);
      totals.update(revision);
    },
    scrollToSelected() {
      const chosen = mustScroll && node.querySelector('[aria-selected="true"]');
      if (!chosen) return;
      mustScroll = false;
      scrollWithin(node, chosen);
    }};
}

// ---- one key ----

function differenceOf(change, earlier) {
  if (!earlier && change.version !== 1) return h('p', {class: 'soft'}, 'The revision before this one is compacted.');
  const values = [change.version === 1 ? null : earlier.value, change.value];
  const isBinary = values.some(each => asText(each) === null);
  const lines = form => values.map(each => each?.value ? shape(each, asText(each), form(each)).split('\n') : []);
  if (values[0]?.value === values[1]?.value) return h('p', {class: 'soft'}, 'The value is the same.');
  const trees = values.map(each => each?.value ? kubernetesValue(each)?.fieldTree?.().split('\n') : []);
  // A field tree omits some bytes, so different values can have the same one.
  if (trees.every(Boolean) && trees[0].join('\n') !== trees[1].join('\n')) return differences(...trees);
  // A change of spaces alone is lost in formatted JSON.
  const [before, after] = lines(each => isBinary ? 'hex' : formOf(each));
  return isBinary || before.join('\n') !== after.join('\n') ? differences(before, after) : differences(...lines(() => 'text'));
}

function keyPane() {
  const rowCount = 20;
  const node = h('div', {class: 'stack'});
  let id = '', before = null, chosen = null, form = null, shown = null;
  const button = (text, isPressed, change) => h('button', {type: 'button', 'data-key': 'button-' + text, 'aria-pressed': isPressed === null ? null : String(isPressed),
    onclick: () => { change(); refreshNow(); }}, text);
  const kind = change => !change.version ? h('span', {class: 'bad'}, 'deleted') : change.version === 1 ? h('span', {class: 'good'}, 'created') : 'changed';

  /** A value of Kubernetes can be valid UTF-8, but a text editor would corrupt its length fields or its ciphertext. */
  function writeButtons(change, isOfKubernetes) {
    const writing = write => () => write(id, change).then(() => { chosen = null; refreshNow(); });
    return h('div', {class: 'tabs'}, isOfKubernetes ? h('span', {class: 'soft'}, 'Use kubectl to change this object.')
      : isEditable(asText(change.value)) ? h('button', {type: 'button', onclick: writing(editKey)}, 'Edit')
        : h('span', {class: 'soft'}, 'Use etcdctl to change a binary value, or one with mixed line ends.'),
    h('button', {type: 'button', class: 'danger', onclick: writing(deleteKey)}, 'Delete'));
  }

  function valueCard(change, isNewest) {
    const object = kubernetesValue(change.value);
    const forms = object?.fieldTree ? ['fields', 'text', 'hex'] : ['text', 'JSON', 'hex'];
    const used = change.value && (forms.includes(form) ? form : object?.fieldTree ? 'fields' : formOf(change.value));
    const content = () => used === 'fields' ? object.fieldTree() : shape(change.value, asText(change.value), used);
    return h('div', {class: 'card'}, h('h2', {class: 'mono key'}, keyName(id)),
      !change.value ? h('p', {class: 'warn'}, 'Deleted at revision ' + change.mod_revision + '.') : [
        h('p', {class: 'soft'}, 'Revision ' + change.mod_revision + ', version ' + change.version + ', created at revision ' + change.create_revision,
          change.lease_id ? [', lease ', leaseLink(change.lease_id)] : null),
        object ? h('p', {id: 'object', class: 'key'}, h('strong', {}, object.title)) : null,
        h('div', {class: 'tabs'}, forms.map(each => button(each, each === used, () => { form = each; }))),
        h('pre', {id: 'data'}, content() || h('span', {class: 'soft'}, 'empty')),
        used === 'fields' ? h('p', {class: 'soft'}, 'Numbers are the field numbers in the generated.proto of this kind. Empty fields are omitted.') : null,
        may.write_key && isNewest ? writeButtons(change, Boolean(object)) : null,
        h('div', {class: 'tabs'}, h('button', {type: 'button', onclick: () => downloadValue(id, change)}, 'Download'),
          !may.write_key ? whyReadOnly() : isNewest ? null : h('button', {type: 'button',
            onclick: () => restoreValue(id, change).then(() => { before = chosen = null; refreshNow(); })}, 'Restore'))]);
  }

  function historyCard(page, current) {
    return panel('History', table(['Revision', 'Change', 'Version', 'Size', 'Lease'], page.changes.map(each => [
      button(String(each.mod_revision), each.mod_revision === current.mod_revision, () => { chosen = each.mod_revision; }), kind(each), number(each.version || null),
      [each.value ? size(bytesOf(each.value).length) : '-', 'number'], leaseLink(each.lease_id)]), 'These revisions are compacted.'),
    !page.next_before && page.compacted_revision ? h('p', {class: 'soft'}, 'History before revision ' + page.compacted_revision + ' is compacted.') : null,
    h('div', {class: 'tabs'}, before || chosen ? button('Newest', null, () => { before = chosen = null; }) : null,
      page.next_before ? button('Older', null, () => { before = page.next_before; }) : null));
  }

  return {node, hasKey: () => node.querySelector('h2.key') !== null,
    select(key) {
      node.replaceChildren();     // its buttons would write the value of the previous key to this one
      id = key;
      before = chosen = form = shown = null;
    },
    async refresh() {
      const choice = () => [id, before, chosen, form].join(), asked = choice();
      const query = '/v1/key-history?key=' + id;
      const read = (limit, end) => get(query + '&limit=' + limit + (end ? '&before=' + end : ''));
      const page = id ? await read(rowCount, before) : {changes: []};
      const changeBefore = async end => (await read(1, end)).changes[0];
      const change = chosen && await changeBefore(chosen + 1) || page.changes[0];
      const earlier = change && await changeBefore(change.mod_revision);
      const matches = id && !change && !id.endsWith('/') ? await get('/v1/keys?limit=' + pageSize + '&prefix=' + id) : {entries: []};
      if (asked !== choice()) return;
      if (!change) before = null;
      // Drawing again would end a selection of text.
      const state = [asked, page.changes[0]?.mod_revision, page.compacted_revision, JSON.stringify([may, matches])].join();
      if (state === shown) return;
      shown = state;
      const isNewest = !before && change?.mod_revision === page.changes[0]?.mod_revision;
      renew(node, ...change ? [valueCard(change, isNewest), panel('Changes in revision ' + change.mod_revision, differenceOf(change, earlier)), historyCard(page, change)]
        : matches.entries.length ? [panel('Keys that begin with ' + keyName(id), keyList(matches.entries.map(each => each.key), matches.next_from))]
        : [h('div', {class: 'card soft key'}, !id || id.endsWith('/') ? 'Select a key to see its value and its history.' : 'There is no key ' + keyName(id) + '.')]);
    }};
}

function keys(rest) {
  const deleted = h('input', {type: 'checkbox', onchange: () => refreshNow()});
  const field = keyField('Key or prefix', '', {id: 'path'});
  const list = keyTree(() => deleted.checked, field.set), pane = keyPane();
  const action = (text, run) => h('button', {type: 'button', onclick: () => run(field.id())}, text);
  const create = action('Create', id => createKey(foldersAbove(id).at(-1)));
  let selected = '';
  const search = action('Search', id => searchKeys(id === selected && pane.hasKey() ? '' : id));
  const select = below => {
    const id = selected = idInHash(below);
    field.set(id);
    list.select(id);
    pane.select(id);
  };
  const refresh = async revision => {
    await Promise.all([list.refresh(revision), pane.refresh()]);
    create.hidden = !may.write_key;
    setTimeout(list.scrollToSelected);
  };
  select(rest);
  return etcdView({name: 'keys', select, refresh},
    h('form', {class: 'path', onsubmit: event => { event.preventDefault(); location.hash = '#/keys/' + field.id(); }},
      field.node, h('button', {type: 'submit'}, 'Go'), search, action('Watch', id => { location.hash = '#/changes/' + id; }),
      action('Export', exportKeys), action('Sizes', id => showPrefixSizes(id === selected && pane.hasKey() ? foldersAbove(id).at(-1) : id)), create,
      h('label', {class: 'inline'}, deleted, 'deleted keys')),
    h('div', {class: 'split'}, list.node, pane.node));
}
