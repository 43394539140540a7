// The tree: read page by page, searched by prefix, changed where that is allowed.
'use strict';

function decodeTreePath(rest) {
  try {
    return decodeURIComponent(rest).replace(/\/+$/, '') || '/';
  } catch {
    return '/';
  }
}

const pageSize = 100;

function scrollWithin(list, chosen) {
  const isVisible = chosen.offsetTop >= list.scrollTop && chosen.offsetTop + chosen.offsetHeight <= list.scrollTop + list.clientHeight;
  if (!isVisible) list.scrollTop = chosen.offsetTop - list.clientHeight / 3;
}

function tree(rest) {
  const open = new Map();     // path -> {children, next, cversion}, of the families that are shown
  let selected = decodeTreePath(rest);
  let form = 'auto';
  let mustScroll = true;      // to the selected node, once it is drawn
  let shownData = null;       // what the data pane shows: do not touch it unless it changes
  const search = pathSearch(path => { location.hash = '#/tree' + encodePath(path); });
  const list = h('div', {class: 'card tree', role: 'tree', 'aria-label': 'Nodes'});
  const pane = h('div', {class: 'stack'});
  $('view').append(search.node, h('div', {class: 'split'}, list, pane));

  async function load(path, after) {
    const known = open.get(path);
    const query = '?stat&limit=' + pageSize + (after ? '&after=' + encodeURIComponent(after) : '');
    const page = await get('/v1/children' + encodePath(path) + query);
    if (after ? !open.has(path) : open.get(path) !== known) return; // closed, or read on, meanwhile
    const before = after ? open.get(path).children : [];
    open.set(path, {children: before.concat(page.children), next: page.next_after, cversion: page.cversion});
  }

  /** Reads as many pages again as are shown. */
  async function reload(path) {
    const known = open.get(path), children = [];
    let page = null;
    do {
      page = await get('/v1/children' + encodePath(path) + '?stat&limit=' + pageSize + (page ? '&after=' + encodeURIComponent(page.next_after) : ''));
      children.push(...page.children);
    } while (page.next_after && children.length < known.children.length);
    if (open.get(path) === known) open.set(path, {children, next: page.next_after, cversion: page.cversion});
  }

  async function toggle(path) {
    open.has(path) ? open.delete(path) : await load(path);
    draw();
  }

  function item(path, name, childCount, isRoot = false) {
    const mark = childCount || isRoot ? (open.has(path) ? '\u25be ' : '\u25b8 ') : '\u00a0\u00a0 ';
    return h('button', {type: 'button', class: 'item', role: 'treeitem', 'data-path': path, 'data-key': path, tabindex: path === selected ? 0 : -1,
      'aria-selected': String(path === selected), 'aria-expanded': childCount || isRoot ? String(open.has(path)) : null,
      onclick: () => { location.hash = '#/tree' + encodePath(path); if (path === selected && (childCount || isRoot)) toggle(path).catch(report); },
      ondblclick: () => toggle(path).catch(report)},
    mark, name, childCount ? h('span', {class: 'count'}, ' ' + count.format(childCount)) : null);
  }

  function family(path) {
    const known = open.get(path);
    const rows = known.children.map(each => {
      const below = join(path, each.name);
      return h('li', {role: 'none'}, item(below, each.name, each.stat ? each.stat.child_count : 0), open.has(below) ? family(below) : null);
    });
    if (known.next) {
      rows.push(h('li', {role: 'none'}, h('button', {type: 'button', class: 'item', 'data-more': path, 'data-key': 'more ' + path,
        onclick: () => load(path, known.next).then(draw).catch(report)}, '\u00a0\u00a0 more ...')));
    }
    if (known.far && !known.children.some(each => each.name === known.far.name)) {
      const below = join(path, known.far.name);
      rows.push(h('li', {role: 'none'}, item(below, known.far.name, known.far.stat ? known.far.stat.child_count : 0), open.has(below) ? family(below) : null));
    }
    return h('ul', {role: 'group'}, rows);
  }

  function draw() {
    renew(list, h('ul', {}, h('li', {role: 'none'}, item('/', '/', 0, true), open.has('/') ? family('/') : null)));
  }

  const report = problem => alertText(problem.message);

  list.addEventListener('keydown', event => {
    const items = [...list.querySelectorAll('.item')];
    const at = items.indexOf(document.activeElement);
    const path = document.activeElement.dataset.path;
    const focus = index => { event.preventDefault(); items[Math.max(0, Math.min(items.length - 1, index))]?.focus(); };
    if (event.key === 'ArrowDown') focus(at + 1);
    else if (event.key === 'ArrowUp') focus(at - 1);
    else if (event.key === 'Home') focus(0);
    else if (event.key === 'End') focus(items.length - 1);
    else if (event.key === 'ArrowRight' && path && !open.has(path)) { event.preventDefault(); toggle(path).catch(report); }
    else if (event.key === 'ArrowLeft' && path) {
      event.preventDefault();
      if (open.has(path)) toggle(path).catch(report);
      else list.querySelector('[data-path="' + CSS.escape(path.slice(0, path.lastIndexOf('/')) || '/') + '"]')?.focus();
    }
  });

  /** A child that is far down in a long list is shown below the pages that are read. */
  async function find(parent, name) {
    const known = open.get(parent);
    if (!known?.next || known.far?.name === name || known.children.some(each => each.name === name)) return;
    const page = await get('/v1/children' + encodePath(parent) + '?stat&limit=1&prefix=' + encodeURIComponent(name));
    known.far = page.children.find(each => each.name === name);
  }

  /** Opens the way to a node, as far as it exists. */
  async function reveal(path) {
    let parent = '/';
    if (!open.has('/')) await load('/');
    try {
      for (const name of path.split('/').filter(Boolean)) {
        if (!open.has(parent)) await load(parent);
        await find(parent, name);
        parent = join(parent, name);
      }
    } catch (problem) {
      if (problem.status !== 404 && problem.status !== 403) throw problem;
    }
  }

  function scrollToSelected() {
    const chosen = list.querySelector('[aria-selected="true"]');
    if (!chosen || !mustScroll) return;
    mustScroll = false;
    scrollWithin(list, chosen);
  }

  /** Families on show are read again when they have changed. */
  async function refreshFamilies() {
    for (const [path, known] of [...open]) {
      try {
        const now = await get('/v1/children' + encodePath(path) + '?limit=1');
        if (now.cversion !== known.cversion || known.children.length <= pageSize) open.has(path) && await reload(path);
      } catch (problem) {
        if (problem.status !== 404 && problem.status !== 403) throw problem;
        open.delete(path);
      }
    }
  }

  function showNode(node, acl) {
    const key = JSON.stringify([node, acl, form, may]);
    if (key === shownData) return;
    shownData = key;
    const text = asText(node.data);
    const chosen = form === 'auto' ? formOf(node.data) : form;
    const tabs = ['text', 'JSON', 'hex'].map(each => h('button', {type: 'button', 'aria-pressed': String(each === chosen),
      onclick: () => { form = each; shownData = null; showNode(node, acl); }}, each));
    const change = h('div', {class: 'tabs'},
      node.stat.child_count ? h('button', {type: 'button', onclick: () => searchBelow(node.path)}, 'Search below') : null,
      node.stat.child_count ? h('button', {type: 'button', onclick: () => showSubtreeSizes(node.path)}, 'Sizes') : null,
      h('button', {type: 'button', onclick: () => exportSubtree(node.path)}, 'Export'), may.write_node ? [
      isEditable(text) ? h('button', {type: 'button', onclick: () => editNode(node, text)}, 'Edit') : null,
      h('button', {type: 'button', onclick: () => createChild(node.path)}, 'Create child'),
      node.path === '/' ? null : node.stat.child_count ? h('span', {class: 'soft'}, 'To delete this node, first delete its children (conclave rm -r deletes all of them).')
        : h('button', {type: 'button', class: 'danger', onclick: () => deleteNode(node)}, 'Delete')] : whyReadOnly());
    const rows = Object.entries(node.stat).map(([name, value]) => h('tr', {}, h('th', {}, name.replace(/_(ms|bytes)$/, '').replaceAll('_', ' ')),
      h('td', {class: 'mono'}, name.endsWith('time_ms') ? when(value) : name.endsWith('_bytes') ? size(value) : String(value ?? '-'))));
    renew(pane,
      h('div', {class: 'card'}, h('h2', {class: 'mono'}, node.path), h('div', {class: 'tabs'}, tabs),
        h('pre', {id: 'data'}, node.data === null ? h('span', {class: 'soft'}, 'null') : shape(node.data, text, chosen)), change),
      h('div', {class: 'card scroll'}, h('h2', {}, 'Stat'), h('table', {}, h('tbody', {}, rows))),
      panel('ACL', table(['Identity', 'Permissions'], acl.acl.map(each => [mono(each.scheme + ':' + each.id), mono(each.permissions)]), 'The ACL is empty.')),
      ...[quotaPanel(node.quota)].filter(Boolean));
  }

  return {name: 'tree', everyMs: 2000,
    select(below) { selected = decodeTreePath(below); shownData = null; mustScroll = true; form = 'auto'; },
    async refresh() {
      search.set(selected);
      await refreshFamilies();
      await reveal(selected);
      draw();
      scrollToSelected();
      try {
        const [node, acl] = await Promise.all([get('/v1/znodes' + encodePath(selected)), get('/v1/acls' + encodePath(selected))]);
        showNode(node, acl);
      } catch (problem) {
        if (problem.status !== 404 && problem.status !== 403) throw problem;
        shownData = null;
        pane.replaceChildren(h('div', {class: 'card'}, h('h2', {class: 'mono'}, selected), h('p', {class: 'warn'}, problem.message)));
      }
    }};
}

function bytesOf(data) {
  if (data.encoding !== 'base64') return new TextEncoder().encode(data.value);
  // Uint8Array.from is several times slower, and the list of changes decodes hundreds of values at once.
  const binary = atob(data.value), bytes = new Uint8Array(binary.length);
  for (let at = 0; at < binary.length; at++) bytes[at] = binary.charCodeAt(at);
  return bytes;
}

const asText = data => data === null ? '' : data.encoding === 'utf-8' ? data.value : null;

function parses(text) {
  try { JSON.parse(text); return true; } catch { return false; }
}

/** The form in which data is shown unless another is chosen. */
function formOf(data) {
  const text = asText(data);
  return text === null ? 'hex' : /^\s*[[{]/.test(text) && parses(text) ? 'JSON' : 'text';
}

/** Indents valid JSON token by token: parsing would round numbers of 64 bits. */
function indentedJson(text) {
  let depth = 0;
  const newLine = step => '\n' + '  '.repeat(Math.min(depth += step, 40));
  return text.replace(/"[^"\\]*(?:\\.[^"\\]*)*"|[[{]\s*[\]}]|[[\]{},:]|\s+/g, token => token === ':' ? ': ' : token === ',' ? ',' + newLine(0)
    : /^[[{]$/.test(token) ? token + newLine(1) : /^[\]}]$/.test(token) ? newLine(-1) + token : token.trim());
}

function shape(data, text, chosen) {
  if (chosen === 'hex') return hexDump(bytesOf(data));
  if (text === null) return 'The data is not UTF-8 text.';
  if (chosen === 'JSON') return parses(text) ? indentedJson(text) : 'The data is not JSON.';
  return text;
}

function hexDump(octets) {
  const lines = [];
  const limit = Math.min(octets.length, 65536);
  for (let at = 0; at < limit; at += 16) {
    const row = [...octets.slice(at, at + 16)];
    const hex = row.map(each => each.toString(16).padStart(2, '0')).join(' ').padEnd(47);
    const text = row.map(each => each >= 32 && each < 127 ? String.fromCharCode(each) : '.').join('');
    lines.push(at.toString(16).padStart(6, '0') + '  ' + hex + '  ' + text);
  }
  if (limit < octets.length) lines.push('... ' + (octets.length - limit) + ' more bytes');
  return lines.join('\n');
}

function quotaPanel(quota) {
  if (!quota) return null;
  const part = (name, used, limit) => [name, number(used), limit === null ? ['no limit', 'number soft'] : number(limit),
    limit ? [h('meter', {min: 0, max: limit, high: limit * 0.9, value: Math.min(used, limit)}), ''] : ''];
  return panel(h('span', {}, 'Quota of ', treeLink(quota.path)), table(['', 'Used', 'Limit', ''],
    [part('Nodes', quota.count_used, quota.count_limit), part('Bytes', quota.bytes_used, quota.bytes_limit)]));
}

// ---- search by prefix ----

/** A field for a path that offers the nodes whose names begin like its last part. */
function pathSearch(go) {
  const found = h('ul', {class: 'found', role: 'listbox', 'aria-label': 'Matching nodes', hidden: true});
  const input = h('input', {id: 'path', 'aria-label': 'Path or prefix of a path', spellcheck: 'false', autocapitalize: 'off',
    autocomplete: 'off', role: 'combobox', 'aria-expanded': 'false'});
  const node = h('form', {class: 'path search', onsubmit: event => { event.preventDefault(); choose(input.value.trim() || '/'); }},
    input, h('button', {type: 'submit'}, 'Go'), found);
  let wanted = 0;
  let waiting = 0;

  function offer(paths) {
    found.replaceChildren(...paths.map(path => h('li', {role: 'none'}, h('button', {type: 'button', role: 'option',
      onclick: () => choose(path)}, path))));
    found.hidden = !paths.length;
    input.setAttribute('aria-expanded', String(!found.hidden));
  }

  function choose(path) {
    wanted++;
    clearTimeout(waiting);
    offer([]);
    input.blur();
    go(path.replace(/\/+$/, '').replace(/^\/?/, '/'));
  }

  async function look() {
    const mine = ++wanted;
    const text = input.value.trim();
    const slash = text.lastIndexOf('/');
    if (slash < 0) return offer([]);
    const parent = text.slice(0, slash) || '/';
    const page = await get('/v1/children' + encodePath(parent) + '?limit=20&prefix=' + encodeURIComponent(text.slice(slash + 1)))
      .catch(() => ({children: []}));
    if (mine === wanted) offer(page.children.map(each => join(parent, each.name)));
  }

  input.addEventListener('input', () => { clearTimeout(waiting); waiting = setTimeout(look, 150); });
  node.addEventListener('keydown', event => {
    const options = [...found.querySelectorAll('button')];
    const at = options.indexOf(document.activeElement);
    if (event.key === 'Escape') { offer([]); input.focus(); }
    else if (event.key === 'ArrowDown' && options.length) { event.preventDefault(); options[Math.min(at + 1, options.length - 1)].focus(); }
    else if (event.key === 'ArrowUp' && options.length) { event.preventDefault(); (at > 0 ? options[at - 1] : input).focus(); }
  });
  return {node, set(path) { if (!node.contains(document.activeElement)) input.value = path; }};
}

// ---- changes ----

/**
 * A dialog with fields, which stays open with their content until `submit` succeeds. Resolves to whether it did. If `warningOf`
 * returns a text, the user has to submit the same input a second time.
 */
function formDialog(title, fields, verb, submit, doneText, warningOf = () => '') {
  const failure = h('p', {class: 'bad', role: 'alert'}), button = h('button', {type: 'submit', class: 'primary',
    onclick: event => { if (event.detail > 1) event.preventDefault(); }}, verb);     // a double click must not confirm a conflict or a warning
  const warning = h('p', {class: 'warn', role: 'alert', hidden: true});
  const warn = text => {
    Object.assign(warning, {textContent: text, hidden: !text});
    button.textContent = text ? verb + ' anyway' : verb;
  };
  const onsubmit = async event => {
    event.preventDefault();
    const text = warningOf();
    if (text && warning.hidden) return warn(text);
    button.disabled = true;
    if (await attempt(submit, doneText, text => { dialog.open ? failure.replaceChildren(text) : notify(text, true); })) dialog.close('done');
    button.disabled = false;
  };
  const hasUnsavedText = () => {
    const area = dialog.querySelector('textarea');
    return !button.disabled && area.value !== area.defaultValue.replaceAll('\r', '');
  };
  const oncancel = event => {
    if (!hasUnsavedText()) return;
    event.preventDefault();
    failure.replaceChildren('Your text is not saved. Cancel discards it.');
  };
  const dialog = h('dialog', {class: 'wide', 'aria-label': title, oncancel}, h('form', {onsubmit, oninput: () => warn('')}, h('h2', {}, title), failure, fields, warning,
    h('menu', {}, h('button', {type: 'button', onclick: () => dialog.close()}, 'Cancel'), button)));
  document.body.append(Object.assign(dialog, {hasUnsavedText}));
  dialog.showModal();
  return new Promise(resolve => dialog.addEventListener('close', () => {
    dialog.remove();
    resolve(dialog.returnValue === 'done');
  }));
}

/** A browser turns each line end in a field into LF. That can be undone only if all are the same. */
const isEditable = text => text !== null && (!text.includes('\r') || !/[\r\n]/.test(text.replaceAll('\r\n', '')));

function textField(label, text) {
  const mark = text.match(/^\ufeff?/)[0];     // invisible, so typed text could end up before it
  const area = h('textarea', {rows: 12, spellcheck: 'false'}, text.slice(mark.length));
  return {node: h('label', {}, label, area), text: () => mark + (text.includes('\r') ? area.value.replaceAll('\n', '\r\n') : area.value)};
}

/** Returns a warning if `after` would replace a JSON object or array with invalid JSON. A text such as 1.2 is rarely meant as JSON. */
function jsonWarning(before, after) {
  const unmarked = text => text.replace(/^\ufeff/, '');
  if (before === null || !/^\s*[[{]/.test(before) || !parses(unmarked(before))) return '';
  try {
    JSON.parse(unmarked(after));
    return '';
  } catch (problem) {
    return 'The stored value is valid JSON, but your text is not: ' + problem.message + '.';
  }
}

/** A note in the place of the buttons for changes, for those who have signed in. */
const whyReadOnly = () => may.operate && !may.are_writes_enabled
  ? h('span', {class: 'soft'}, 'This server allows no changes here: see admin.enableWrites.') : null;

/** A write that fails unless the node is still the one that the page shows. */
function changeNode(node, options, advice) {
  const query = new URLSearchParams({version: node.stat.version, czxid: node.stat.czxid});
  return ask('/v1/znodes' + encodePath(node.path) + '?' + query, options).catch(problem => {
    if (problem.status === 412) problem.message = 'Another client has changed or replaced this node since you opened it. ' + advice;
    throw problem;
  });
}

async function editNode(node, text) {
  const data = textField('Data', text);
  const save = () => changeNode(node, {method: 'PUT', body: data.text()}, 'Copy your text, and open the editor again.');
  if (await formDialog('Edit ' + node.path, data.node, 'Save', save, 'Saved.', () => jsonWarning(text, data.text()))) show();
}

async function createChild(parent) {
  const name = h('input', {name: 'name', autocomplete: 'off', spellcheck: 'false'}), data = textField('Data', '');
  const mode = h('select', {name: 'mode'}, ['persistent', 'persistent_sequential', 'container'].map(each => h('option', {value: each}, each.replace('_', ', '))));
  await formDialog('Create a child of ' + parent, [h('label', {}, 'Name', name), h('label', {}, 'Type', mode), data.node], 'Create', async () => {
    // A browser would resolve the dots in the URL, and so create another node.
    if (/\/|^\.\.?$/.test(name.value)) throw new Problem(400, 'A name cannot contain a slash, and cannot be . or ..');
    const made = await ask('/v1/znodes' + encodePath(join(parent, name.value)) + '?mode=' + mode.value, {method: 'POST', body: data.text()});
    location.hash = '#/tree' + encodePath(made.path);
  }, 'Created.');
}

async function deleteNode(node) {
  const detail = 'Version ' + node.stat.version + ', ' + size(node.stat.data_length_bytes) + ' of data. This cannot be undone.';
  if (!await confirmed('Delete ' + node.path + '?', detail, 'Delete')) return;
  const isDone = await attempt(() => changeNode(node, {method: 'DELETE'}, 'It was not deleted.'), 'Deleted.');
  if (isDone) location.hash = '#/tree' + encodePath(node.path.slice(0, node.path.lastIndexOf('/')) || '/');
}
