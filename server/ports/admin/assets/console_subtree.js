// Work on many nodes: a search below a node, an export of a subtree, a backup of everything.
'use strict';

// The browser keeps the results in memory. The shell has no such limits.
const subtreeLimits = {searchedCount: 200000, matchCount: 200, exportedCount: 20000, exportedSize: 64 << 20, downloadSize: 1 << 30};

/** Yields the nodes below a path, each before its children. `signal` ends the walk with an exception. */
async function* descendants(path, withData, signal) {
  let after = '';
  do {
    signal.throwIfAborted();
    const page = await get('/v1/children' + encodePath(path) + '?' + new URLSearchParams({stat: true, data: withData, limit: 1000, after}))
      .catch(unlessMissing);
    for (const child of page?.children ?? []) {
      const below = join(path, child.name);
      yield {...child, path: below};
      if (child.stat?.child_count) yield* descendants(below, withData, signal);
    }
    after = page?.next_after;
  } while (after);
}

/** A node may be deleted during a walk. */
function unlessMissing(problem) {
  if (problem.status !== 404) throw problem;
  return null;
}

function saveFile(name, parts) {
  const url = URL.createObjectURL(new Blob(parts, {type: 'application/octet-stream'}));
  h('a', {href: url, download: name}).click();
  setTimeout(() => URL.revokeObjectURL(url), 60000);
}

/**
 * Opens a dialog for long work. The result starts such work: `work(signal, report)` resolves to the final message. The next
 * start aborts it, and so does closing the dialog.
 */
function workDialog(title, ...content) {
  const status = h('p', {role: 'status'});
  const dialog = h('dialog', {class: 'wide', 'aria-label': title}, h('h2', {}, title), content, status,
    h('menu', {}, h('button', {type: 'button', onclick: () => dialog.close()}, 'Close')));
  let running = null;
  dialog.addEventListener('close', () => { running?.abort(); dialog.remove(); });
  document.body.append(dialog);
  dialog.showModal();
  return work => {
    running?.abort();
    const {signal} = running = new AbortController();
    const report = (text, level = 'soft') => { if (!signal.aborted) Object.assign(status, {textContent: text, className: level}); };
    report('Reading ...');
    work(signal, report).then(text => report(text, ''), problem => report(problem.message, 'bad'));
  };
}

// ---- search ----

/** The part of a text around the first match; nothing without one. `sought` is in lower case. */
function excerpt(text, sought) {
  const at = text.toLowerCase().indexOf(sought), end = at + sought.length;
  return at < 0 ? null : [text.slice(Math.max(0, at - 30), at), h('mark', {}, text.slice(at, end)), text.slice(end, end + 30)];
}

/** `search(text, matches, signal, report)` adds what it finds to the element `matches`; see `workDialog`. */
function searchDialog(title, inputAttributes, option, search) {
  const input = h('input', {type: 'search', 'aria-label': 'Text to search for', ...inputAttributes});
  const matches = h('div', {class: 'matches'});
  const onsubmit = event => {
    event.preventDefault();
    matches.replaceChildren();
    start((signal, report) => search(input.value, matches, signal, report));
  };
  const start = workDialog(title, h('form', {class: 'path', onsubmit}, input, option, h('button', {type: 'submit', class: 'primary'}, 'Search')), matches);
}

function searchBelow(path) {
  const inData = h('input', {type: 'checkbox', checked: true});
  searchDialog('Search below ' + path, {required: true, placeholder: 'Text in a name or in data'}, h('label', {class: 'inline'}, inData, 'also data'), search);

  async function search(text, matches, signal, report) {
    const sought = text.toLowerCase();
    let seen = 0, unreadable = 0;
    const summary = () => matches.childElementCount + ' of ' + count.format(seen) + ' nodes match.' +
      (unreadable ? ' No permission to read ' + count.format(unreadable) + ' of the nodes, or below them.' : '');
    for await (const node of descendants(path, inData.checked, signal)) {
      signal.throwIfAborted();
      if (seen === subtreeLimits.searchedCount || matches.childElementCount === subtreeLimits.matchCount) {
        return summary() + ' The search stopped here: start from a deeper znode, or use conclave find.';
      }
      const found = node.data ? excerpt(asText(node.data) ?? atob(node.data.value), sought) : null;
      if (found || excerpt(node.name, sought)) matches.append(h('div', {}, treeLink(node.path), ' ', h('span', {class: 'mono soft'}, found)));
      if (!node.readable) unreadable++;
      if (++seen % 100 === 0) report(summary());
    }
    return summary();
  }
}

// ---- export ----

/** The line of a node in a subtree file (docs/formats/subtree.md); nothing if it was deleted meanwhile. */
async function exportedLine(root, node) {
  if (node.readable === false) throw new Error('Nothing was exported: permission to read ' + node.path + ' is denied. Sign in.');
  const known = await get('/v1/acls' + encodePath(node.path)).catch(unlessMissing);
  if (known?.acl.some(each => each.scheme === 'digest' && each.id.endsWith(':x'))) {
    throw new Error('Nothing was exported: the password digests in the ACL of ' + node.path + ' are hidden from you. Sign in.');
  }
  return known && JSON.stringify({path: node.path.slice(root.length).replace(/^\//, ''),
    mode: node.mode, ttl_ms: node.ttl_ms, next_sequence: node.next_sequence, acl: known.acl, data: node.data});
}

function exportSubtree(root) {
  workDialog('Export ' + root)(async (signal, report) => {
    const lines = [], batch = [await get('/v1/znodes' + encodePath(root))];
    let length = 0;
    const finishBatch = async () => {
      const finished = (await Promise.all(batch.splice(0).map(node => exportedLine(root, node)))).filter(Boolean);
      signal.throwIfAborted();
      lines.push(...finished);
      length += finished.reduce((sum, line) => sum + line.length, 0);
      if (lines.length > subtreeLimits.exportedCount || length > subtreeLimits.exportedSize) {
        throw new Error('Nothing was exported: this subtree is too large for the console. Use conclave export ' + root + ' FILE.');
      }
      report(count.format(lines.length) + ' nodes read ...');
    };
    for await (const node of descendants(root, true, signal)) {
      const isOfServers = root === '/' && /^\/zookeeper(\/|$)/.test(node.path);
      if (!isOfServers && batch.push(node) === 16) await finishBatch();
    }
    await finishBatch();
    const name = (root.slice(1).replace(/[^\w-]+/g, '-') || 'root') + '.json';
    saveFile(name, ['{"format": "conclave-subtree", "version": 1, "root": ' + JSON.stringify(root) + ', "nodes": [\n', lines.join(',\n'), '\n]}\n']);
    return 'Nodes exported: ' + count.format(lines.length) + '. To load them: conclave import PATH ' + name;
  });
}

// ---- backup ----

/** Resolves to the headers and the whole body of a long answer. `advice` is for one that is too large. */
async function download(target, advice, signal, report) {
  const broken = () => { throw new Error('Nothing was saved: the download was interrupted. Try again.'); };
  const reply = await fetch(target, {headers: credentials(), signal}).catch(broken);
  if (!reply.ok) throw new Error(sentence((await reply.json()).detail));
  const reader = reply.body.getReader(), parts = [];
  let length = 0;
  for (let part; !(part = await reader.read().catch(broken)).done;) {
    parts.push(part.value);
    length += part.value.length;
    if (length > subtreeLimits.downloadSize) {
      reader.cancel();
      throw new Error('Nothing was saved: the file is too large for the console. ' + advice);
    }
    report(size(length) + ' received ...');
  }
  return {headers: reply.headers, file: new Blob(parts)};
}

async function downloadBackup(signal, report) {
  const {headers, file} = await download('/v1/backup', 'Use conclave backup DIRECTORY.', signal, report);
  const name = 'conclave-' + headers.get('Conclave-Zxid') + '.snapshot';
  saveFile(name, [file]);
  return 'Saved ' + size(file.size) + '. To restore it: conclaved restore ' + name + ' DATA_DIRECTORY';
}

function backupPanel() {
  const begin = () => may.back_up ? workDialog('Backup')(downloadBackup) : askForCredentials(true);
  return panel('Backup', h('p', {}, 'One file with all nodes and keys, secrets included. It requires the operator token. For regular backups, run ',
    h('code', {}, 'conclave backup DIRECTORY'), '.'), h('div', {class: 'tabs'}, h('button', {type: 'button', onclick: begin}, 'Download a backup')));
}
