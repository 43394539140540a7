// The console: reads /v1 and shows it. No framework, no state but what is on the page. The views are in the other
// files; this one is loaded last and starts the page.
'use strict';

// ---- small tools ----

const $ = id => document.getElementById(id);

/** True under the program `etcd`, which has no nodes and no sessions. The style sheet then hides the class `zookeeper`. */
const isOnlyEtcd = document.body.classList.contains('only-etcd');
const epochWord = isOnlyEtcd ? 'term' : 'epoch';

/** An element with attributes and children; text is never taken for markup. */
function h(name, attributes = {}, ...children) {
  const svg = ['svg', 'polyline', 'line', 'rect'].includes(name);
  const made = svg ? document.createElementNS('http://www.w3.org/2000/svg', name) : document.createElement(name);
  for (const [key, value] of Object.entries(attributes)) {
    if (key.startsWith('on')) made.addEventListener(key.slice(2), value);
    else if (value === true) made.setAttribute(key, '');
    else if (value !== false && value !== null && value !== undefined) made.setAttribute(key, value);
  }
  made.append(...children.flat().filter(child => child !== null && child !== undefined));
  return made;
}

const count = new Intl.NumberFormat('en', {maximumFractionDigits: 1});

function size(bytes) {
  let unit = 0;
  while (bytes >= 1024 && unit < 4) { bytes /= 1024; unit++; }
  return count.format(bytes) + ' ' + ['B', 'KiB', 'MiB', 'GiB', 'TiB'][unit];
}

function duration(ms) {
  const s = Math.floor(ms / 1000);
  if (s < 60) return (ms / 1000).toFixed(s < 10 && ms % 1000 ? 1 : 0) + ' s';
  if (s < 3600) return Math.floor(s / 60) + ' min ' + s % 60 + ' s';
  if (s < 86400) return Math.floor(s / 3600) + ' h ' + Math.floor(s % 3600 / 60) + ' min';
  return Math.floor(s / 86400) + ' d ' + Math.floor(s % 86400 / 3600) + ' h';
}

/** Latencies: 12 \u00b5s, 1.2 ms, 3.4 s. */
function shortTime(ms) {
  if (ms >= 1000) return duration(ms);
  return ms > 0 && ms < 1 ? Math.round(ms * 1000) + ' \u00b5s' : count.format(ms) + ' ms';
}

/** The time of day, as in the log of the server. */
const clock = ms => new Date(ms).toISOString().slice(11, 19) + ' UTC';

/** An answer of the server as a sentence: long times in seconds or minutes, of a server line the address alone. */
const sentence = text => text.replace(/^[a-z]/, first => first.toUpperCase()).replace(/\b(\d{4,}) ms\b/g, (_, ms) => duration(Number(ms)))
  .replace(/(:\d+):\d+:(participant|observer)\b/g, '$1').replace(/ epoch (?=\d)/g, ' ' + epochWord + ' ')
  .replace(' (slowRequestThresholdMs)', key => isOnlyEtcd ? '' : key) + '.';

const when = ms => ms ? new Date(ms).toISOString().replace('T', ' ').replace('Z', ' UTC') : '-';
const encodePath = path => path.split('/').map(encodeURIComponent).join('/');
const join = (parent, name) => (parent === '/' ? '' : parent) + '/' + name;

function alertText(text) {
  $('alert').textContent = text || '';
  $('alert').hidden = !text;
}

// ---- the server ----

/** An answer that is an error; status 0: there was no answer. */
class Problem extends Error {
  constructor(status, detail) { super(detail); this.status = status; }
}

function credentials() {
  const authorization = sessionStorage.getItem('authorization');
  return authorization ? {Authorization: authorization} : {};
}

/** False if the user has signed in or out since a request was sent with `claim`. */
const isCurrent = claim => claim.Authorization === credentials().Authorization;

// What is replaced between press and release is never clicked: answers, and with them what is drawn anew, wait so long.
let released = Promise.resolve();
let release = () => {};
document.addEventListener('pointerdown', () => {
  released = new Promise(resolve => { release = resolve; setTimeout(resolve, 1000); });
}, true);
document.addEventListener('pointerup', () => setTimeout(release), true);

/** The JSON of an answer; a problem is thrown. /readyz answers with 503 and no problem. */
async function ask(path, options = {}) {
  const claim = credentials();
  const reply = await fetch(path, {...options, headers: {...claim, ...options.headers}})
    .catch(() => { throw new Problem(0, 'The server does not answer.'); });
  if (reply.status === 401 && claim.Authorization) {
    // Several requests may find out at the same time.
    if (isCurrent(claim)) {
      setAuthorization(null);
      learnAccess();
      notify('The server does not accept your credentials any more. You are signed out.', true);
    }
    return ask(path, options);
  }
  const body = reply.status === 204 ? {} : await reply.json().catch(() => ({}));
  await released;
  // After a sign-in or sign-out, a late answer describes the rights of the previous caller, whatever its status. A write is
  // repeated only after status 401, which means that it was not executed.
  if (!isCurrent(claim) && (!options.method || reply.status === 401)) return ask(path, options);
  const isProblem = !reply.ok && (reply.status !== 503 || body.detail);
  if (isProblem) throw new Problem(reply.status, body.detail || reply.statusText);
  return body;
}

/** An answer that does not come does not keep the next question from being asked. */
const get = path => ask(path, {signal: AbortSignal.timeout(10000)});

/** Asks before something is changed; resolves to whether it may be. */
function confirmed(question, detail, verb) {
  const dialog = h('dialog', {class: 'confirm', 'aria-label': question}, h('form', {method: 'dialog'}, h('h2', {}, question),
    h('p', {}, detail), h('menu', {}, h('button', {value: 'no', type: 'submit', autofocus: true}, 'Cancel'),
      h('button', {value: 'yes', type: 'submit', class: 'danger'}, verb))));
  document.body.append(dialog);
  dialog.showModal();
  return new Promise(resolve => dialog.addEventListener('close', () => {
    dialog.remove();
    resolve(dialog.returnValue === 'yes');
  }));
}

/** Runs something that may fail, and shows the result. */
async function attempt(what, doneText, showFailure = text => notify(text, true)) {
  try {
    await what();
    notify(doneText);
    return true;
  } catch (problem) {
    if (problem.status === 401) askForCredentials(true);
    showFailure(problem.message + (problem.status === 0 ? ' The change may or may not have been made.' : ''));
    return false;
  }
}

function notify(text, isBad = false) {
  const note = $('note');
  note.textContent = text;
  note.className = isBad ? 'bad' : 'good';
  note.hidden = false;
  clearTimeout(note.timer);
  note.timer = setTimeout(() => { note.hidden = true; }, 6000);
}

// ---- views: each has a function that builds it and one that refreshes it ----

let current = null;     // {name, everyMs, refresh, leave}
let timer = 0;
let generation = 0;     // of the shown view: answers to an earlier one are dropped

async function refreshAndRepeat(mine) {
  try {
    await current.refresh();
    if (mine !== generation) return;
    if (!pulse.isLost) alertText('');
  } catch (problem) {
    if (mine !== generation) return;
    if (problem.status === 401) {
      askForCredentials();
      alertText('This server shows this to operators only: sign in.');
    } else if (problem.status !== 0) { // else see console_members.js
      alertText(problem.message);
      if (!(problem instanceof Problem)) console.error(problem);
    }
  }
  timer = setTimeout(() => refreshAndRepeat(mine), document.hidden ? 10000 : current.everyMs);
}

function leaveView() {
  current?.leave?.();
  current = null;
  $('view').replaceChildren();
}

function show() {
  clearTimeout(timer);
  generation++;
  const [, name, rest] = location.hash.match(/^#\/([a-z]*)(.*)$/) || [null, 'overview', ''];
  const views = {overview, keys, changes, leases, watchers, locks, traffic, slow, why, ensemble,
    ...isOnlyEtcd ? {locks: onlyKeyLocks} : {tree, live, sessions, tenants, configuration}};
  const view = views[name] || overview;
  for (const link of document.querySelectorAll('nav a')) {
    const here = link.getAttribute('href').startsWith('#/' + (view === overview ? 'overview' : [changes, leases, watchers].includes(view) ? 'keys' : name));
    here ? link.setAttribute('aria-current', 'page') : link.removeAttribute('aria-current');
    if (here) link.scrollIntoView({block: 'nearest', inline: 'nearest'});
  }
  if (current && current.name === name && current.select) {
    current.select(rest);
  } else {
    leaveView();
    current = view(rest);
  }
  refreshAndRepeat(generation);
}

/** The elements that match, each under a name that is the same after a refresh. */
function named(container, selector, nameOf) {
  const seen = new Map();
  return new Map([...container.querySelectorAll(selector)].map(each => {
    const name = nameOf(each);
    seen.set(name, (seen.get(name) ?? 0) + 1);
    return [name + ' ' + seen.get(name), each];
  }));
}

const controlsIn = container => named(container, 'a, button, summary, [data-key]', each => each.dataset.key ?? each.getAttribute('href') ?? each.textContent);
const sectionsIn = container => named(container, 'details', each => each.closest('tr')?.cells[0].textContent ?? each.firstChild.textContent);

/** Puts new content in place of the old one, and keeps the focus, the open sections and the scroll positions. */
function renew(container, ...content) {
  const hasFocus = container.contains(document.activeElement);
  const [focused] = hasFocus && [...controlsIn(container)].find(([, each]) => each === document.activeElement) || [];
  const opened = [...sectionsIn(container)].filter(([, each]) => each.open).map(([name]) => name);
  const scrolled = () => [container, ...container.querySelectorAll('.scroll, pre')];
  const offsets = scrolled().map(each => [each.scrollLeft, each.scrollTop]);
  container.replaceChildren(...content);
  const sections = sectionsIn(container);
  for (const name of opened) sections.get(name)?.setAttribute('open', '');
  scrolled().forEach((each, index) => each.scrollTo(...offsets[index] ?? [0, 0]));
  if (focused) controlsIn(container).get(focused)?.focus({preventScroll: true});
}

/** A table of head cells and rows; a row is an array of cells, a cell text, a node, or [text, class]. */
function table(heads, rows, empty) {
  const cell = each => Array.isArray(each) ? h('td', {class: each[1]}, each[0]) : h('td', {}, each);
  const body = rows.map(row => h('tr', {}, row.map(cell)));
  if (!rows.length) body.push(h('tr', {}, h('td', {colspan: heads.length, class: 'soft'}, empty)));
  // A head stands over its column: numbers at the right.
  const isNumber = index => rows.length && Array.isArray(rows[0][index]) && String(rows[0][index][1]).includes('number');
  const head = (each, index) => h('th', {scope: 'col', class: isNumber(index) ? 'number' : null, 'aria-sort': each.dataset?.sort}, each);
  return h('div', {class: 'scroll'}, h('table', {}, h('thead', {}, h('tr', {}, heads.map(head))),
    h('tbody', {}, body)));
}

const panel = (title, ...content) => h('div', {class: 'card'}, h('h2', {}, title), content);
const treeLink = path => h('a', {href: '#/tree' + encodePath(path), class: 'mono'}, path);
const number = value => [value === null || value === undefined ? '-' : count.format(value), 'number'];
const mono = value => [value ?? '-', 'mono'];
const ago = ms => [duration(Math.max(0, Date.now() - ms)) + ' ago', 'still'];

function card(label, note) {
  const value = h('div', {class: 'value'}, '-');
  const remark = h('div', {class: 'note'}, note || '');
  return {node: h('div', {class: 'card'}, h('div', {class: 'label'}, label), value, remark),
    set(text, below) { value.textContent = text; if (below !== undefined) remark.textContent = below; return value; }};
}

// ---- keys and theme ----

function setTheme(theme) {
  document.documentElement.dataset.theme = theme;
  localStorage.setItem('theme', theme);
}

const otherTheme = () => document.documentElement.dataset.theme === 'dark' ? 'light' : 'dark';
$('theme').addEventListener('click', () => setTheme(otherTheme()));
setTheme(localStorage.getItem('theme') || (matchMedia('(prefers-color-scheme: dark)').matches ? 'dark' : 'light'));

document.addEventListener('keydown', event => {
  if (event.ctrlKey || event.metaKey || event.altKey || /^(INPUT|TEXTAREA|SELECT)$/.test(event.target.tagName) || document.querySelector('dialog[open]')) return;
  const links = [...document.querySelectorAll('nav a')].filter(each => each.offsetParent);
  const wanted = links.findIndex(each => each.getAttribute('accesskey') === event.key);
  if (wanted >= 0) links[wanted].click();
  else if (event.key === 't') setTheme(otherTheme());
  else if (event.key === '/') { event.preventDefault(); if (!$('path')) location.hash = isOnlyEtcd ? '#/keys/' : '#/tree/'; setTimeout(() => $('path')?.select()); }
});

const unsavedDialog = () => [...document.querySelectorAll('dialog[open]')].find(each => each.hasUnsavedText?.());

window.addEventListener('beforeunload', event => { if (unsavedDialog()) event.preventDefault(); });

window.addEventListener('hashchange', event => {
  const editor = unsavedDialog();
  if (editor) {     // as after Escape
    history.pushState(null, '', event.oldURL);
    editor.dispatchEvent(new Event('cancel', {cancelable: true}));
    return;
  }
  // A question about one view makes no sense over another.
  document.querySelectorAll('dialog[open]:not(#sign-in-dialog)').forEach(each => each.close());
  show();
});

/** At once; what is shown, and what was typed, stays. A loop that runs already ends. */
function refreshNow() {
  clearTimeout(timer);
  refreshAndRepeat(++generation);
}

document.addEventListener('visibilitychange', () => { if (!document.hidden) refreshNow(); });
startMembers();
learnAccess();
show();
