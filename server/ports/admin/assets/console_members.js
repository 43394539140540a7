// The top of every page: the state of the ensemble, and each of its servers as a link to its console. Also signing in.
'use strict';

const pulse = {
  known: null,          // the last /v1/ensemble; null if it may not be read
  answeredAt: Date.now(), // when the server last answered: the page itself is an answer
  isLost: false,        // it does not answer now
  isAsking: false,
  beats: 0,
};

const silenceMs = 3000;     // a server that has not answered for so long is taken for lost

/** Messages of the server name members by their numbers, while operators of etcd know their names. */
const memberLabel = member => member.server_id + (isOnlyEtcd && member.name ? ' (' + member.name + ')' : '');
const serverName = member => 'server ' + memberLabel(member);

/** "10.0.0.1:2888" of "10.0.0.1:2888:3888:participant". */
const plainAddress = address => (address || '').match(/^(\[[^\]]*\]|[^:]*):\d+/)?.[0] || address || '-';

/** The address of a console; null if this browser cannot reach it: it may be for the machine of the server alone. */
function consoleOf(member) {
  if (!member.console_url) return null;
  const isLocal = host => /^(localhost|127\..*|\[::1\])$/.test(host);
  const url = new URL(member.console_url);
  return isLocal(url.hostname) && !isLocal(location.hostname) ? null : url.origin + '/';
}

const roleName = role => isOnlyEtcd && role === 'observer' ? 'learner' : role;

function roleOf(member) {
  if (member.state === 'witness') return 'witness';
  if (member.is_leader) return 'leader';
  if (pulse.known && pulse.known.members.length === 1) return 'standalone';
  return member.is_voter ? 'follower' : roleName('observer');
}

/** State of a member in a few words, and how bad it is. */
function stateOf(member) {
  const problems = {
    member_disk_full: 'disk full', slow_disk: 'slow disk', slow_link: 'slow link', slow_cpu: 'short of CPU',
    broken_link: 'broken link', member_not_serving: 'not serving',
  };
  const named = member.problems.map(each => problems[each.reason]).filter(Boolean);
  const silence = member.last_contact_ms === null ? '' : ' for ' + duration(member.last_contact_ms);
  const states = {
    in_sync: [member.is_leader ? 'serves' : 'in sync', 'good'],
    behind: [duration(member.behind_ms || 0) + ' behind', 'warn'],
    joining: ['not following yet', 'warn'],
    looking: ['looking for a leader', 'warn'],
    unreachable: ['no connection from here', 'warn'],
    witness: ['corrupt checkpoint, vote-only mode', 'bad'],
    down: ['down' + silence, 'bad'],
  };
  const [text, level] = states[member.state] || [member.state, 'warn'];
  return level === 'good' && named.length ? [named.join(', '), 'warn'] : [[text, ...named].join(', '), level];
}

function memberItem(member) {
  const [text, level] = stateOf(member);
  const release = member.version?.match(/conclave-([0-9.]*)/)?.[1];
  const url = member.is_self ? null : consoleOf(member);
  const why = member.is_self || url ? plainAddress(member.address)
    : plainAddress(member.address) + '; its console cannot be reached from here (' + (isOnlyEtcd ? '--listen-console-url' : 'admin.serverAddress') + ')';
  const content = [h('span', {class: 'dot ' + level, 'aria-hidden': 'true'}), h('b', {}, memberLabel(member)), ' ',
    ['down', 'looking'].includes(member.state) ? null : roleOf(member) + ' ',
    member.is_leader && level === 'good' ? null : h('span', {class: level === 'good' ? 'soft' : level}, text),
    member.is_self ? h('span', {class: 'soft'}, ' (this server)') : null,
    release ? h('span', {class: 'soft'}, ' \u00b7 ' + release) : null];
  const item = url ? h('a', {href: url + location.hash, title: 'Console of server ' + member.server_id + ', ' + why, 'data-key': 'member-' + member.server_id}, content)
    : h('span', {title: why, 'aria-current': member.is_self ? 'true' : null}, content);
  return h('li', {class: level}, item);
}

// ---- health ----

function showHealth(ready, known) {
  const all = [...ready.reasons || [], ...ready.warnings || []];
  const health = known?.health;
  const degraded = all.find(each => each.reason === 'degraded');
  // Before a login there is only /readyz.
  const answer = health && health.status !== 'ok' ? health.answer : degraded?.detail || '';
  const isInAnswer = each => answer.includes(each.detail) || each.reason === 'degraded' || (answer && /^(not_serving|disk_full|slow_|member_)/.test(each.reason));
  const sentences = [];
  if (health?.status === 'failing') sentences.push(answer);
  else if (answer) sentences.push((ready.status === 'ok' ? '' : 'not ready; ') + 'degraded: ' + answer);
  sentences.push(...all.filter(each => !isInAnswer(each)).map(each => each.reason.startsWith('alarm_') ? each.detail : each.reason.replaceAll('_', ' ')));
  const level = ready.status !== 'ok' || health?.status === 'failing' ? 'bad' : sentences.length ? 'warn' : 'good';
  setHealth(level, sentences.join('; ') || 'healthy', all.map(each => each.detail).join('\n') || health?.answer || '');
}

function setHealth(level, text, title) {
  $('ensemble').className = level;
  $('health').className = level;
  if ($('health').textContent !== text) $('health').textContent = text;
  $('health').title = title;
  $('health').onclick = () => title && notify(title, level !== 'good');     // a phone shows no tooltip
}

function showTitle(level) {
  const own = pulse.known?.members.find(each => each.is_self);
  const name = !own ? 'Conclave' : pulse.known.members.length === 1 ? 'Conclave' : (pulse.known.leader_id === null ? 'no leader' : roleOf(own)) + ' ' + own.server_id;
  document.title = ({warn: '\u26a0 ', bad: '\u2716 '}[level] || '') + name + ' \u00b7 ' + location.host;
}

function showMembers() {
  const members = pulse.known?.members || [];
  $('members').hidden = members.length < 2;
  renew($('members'), ...members.map(memberItem));
}

/** The server does not answer: what is on the page is grey, and the way to the other consoles is at the top. */
function showLoss() {
  const silent = Date.now() - pulse.answeredAt;
  const own = pulse.known?.members.find(each => each.is_self);
  const name = own && pulse.known.members.length > 1 ? 'Server ' + own.server_id : 'The server';
  setHealth('bad', 'no answer for ' + duration(silent), '');
  showTitle('bad');
  if (pulse.isLost) return;
  pulse.isLost = true;
  document.body.classList.add('lost');
  const links = (pulse.known?.members || []).filter(each => !each.is_self && each.state !== 'down' && consoleOf(each))
    .flatMap((each, index) => [index ? ', ' : '', h('a', {href: consoleOf(each) + location.hash}, serverName(each))]);
  $('alert').replaceChildren(name + ' does not answer. This page shows data from ' + clock(pulse.answeredAt) + '.',
    ...links.length ? [' Other consoles: ', ...links] : []);
  $('alert').hidden = false;
}

function endLoss() {
  if (!pulse.isLost) return;
  pulse.isLost = false;
  document.body.classList.remove('lost');
  alertText('');
  refreshNow();
}

async function beat() {
  pulse.beats++;
  if (Date.now() - pulse.answeredAt > silenceMs && pulse.isAsking) showLoss();
  if (pulse.isAsking || (document.hidden && pulse.beats % 5)) return;
  pulse.isAsking = true;
  try {
    const closed = problem => { if (problem.status === 401) return null; throw problem; };
    const [ready, known] = await Promise.all([get('/readyz'), get('/v1/ensemble').catch(closed)]);
    pulse.answeredAt = Date.now();
    pulse.known = known;
    endLoss();
    showHealth(ready, known);
    showMembers();
    showTitle($('ensemble').className);
  } catch (problem) {
    if (problem.status === 0) showLoss();
    else if (problem instanceof Problem) pulse.answeredAt = Date.now();
    else console.error(problem);
  } finally {
    pulse.isAsking = false;
  }
}

// ---- signing in ----

let may = {};               // the permissions of the caller, by the names of /v1/access
let hasDeclined = false;    // to sign in: the page does not ask by itself again

const permissionsIn = access => ({...access.may, are_writes_enabled: access.writes_enabled});

/** If a busy server does not answer, the known permissions remain. Without them, the page would ask the user to sign in again. */
async function learnAccess() {
  const access = await get('/v1/access').catch(() => null);
  may = access ? permissionsIn(access) : may;
}

function showIdentity() {
  const isIn = Boolean(sessionStorage.getItem('authorization'));
  $('sign-in').textContent = isIn ? 'Signed in' : 'Sign in';
  $('sign-out').hidden = !isIn;
}

/** The credentials and their permissions change together, so that no click sees one without the other. */
function setAuthorization(value, permissions = {}) {
  may = permissions;
  value ? sessionStorage.setItem('authorization', value) : sessionStorage.removeItem('authorization');
  showIdentity();
}

/** Every refused refresh calls this, so it must not clear the message of a dialog that is open. */
function openSignIn() {
  if ($('sign-in-dialog').open) return;
  $('sign-in-problem').hidden = true;
  $('sign-in-dialog').showModal();
}

/** For requests that were refused. After the dialog was closed, only a change opens it again. */
function askForCredentials(isChange = false) {
  if (isChange || !hasDeclined) openSignIn();
}

function closeSignIn() {
  for (const id of ['token', 'user', 'password']) $(id).value = '';
  $('sign-in-dialog').close();
  learnAccess().then(show);
}

async function signIn(event) {
  event.preventDefault();
  const [token, user, password] = ['token', 'user', 'password'].map(id => $(id).value);
  const refuse = text => { $('sign-in-problem').textContent = text; $('sign-in-problem').hidden = false; };
  if (!token && !user) return refuse(isOnlyEtcd ? 'Enter the token.' : 'Enter a token, or a name and a password.');
  const basic = btoa(String.fromCharCode(...new TextEncoder().encode(user + ':' + password)));
  const claim = token ? 'Bearer ' + token.trim() : 'Basic ' + basic;
  try {
    const reply = await fetch('/v1/access', {headers: {Authorization: claim}});
    if (reply.status === 401) {
      const file = reply.headers.get('Conclave-Token-File');     // for callers on the machine of the server
      return refuse(!token ? 'This server does not accept a name and password.'
        : 'This token is not valid.' + (file ? ' The token is in ' + decodeURIComponent(file) + '.' : ''));
    }
    setAuthorization(claim, permissionsIn(await reply.json()));
  } catch {
    return refuse('The server does not answer.');
  }
  hasDeclined = false;
  closeSignIn();
}

/** Nothing that needed the credentials stays on the page. */
function signOut() {
  setAuthorization(null);
  closeSignIn();
  leaveView();
  show();
}

function startMembers() {
  $('sign-in').addEventListener('click', openSignIn);
  $('sign-in-dialog').querySelector('form').addEventListener('submit', signIn);
  $('sign-in-dialog').addEventListener('cancel', () => { hasDeclined = true; });
  $('sign-in-cancel').addEventListener('click', () => { hasDeclined = true; closeSignIn(); });
  $('sign-out').addEventListener('click', signOut);
  showIdentity();
  beat();
  setInterval(beat, 1000);
}
