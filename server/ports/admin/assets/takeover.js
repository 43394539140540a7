// The console of a server that follows ZooKeeper. After the switch it loads the usual console.
'use strict';

const $ = id => document.getElementById(id);

function element(name, className, ...children) {
  const made = document.createElement(name);
  made.className = className;
  made.append(...children);
  return made;
}

const card = (label, value, note) =>
  element('div', 'card', element('div', 'label', label), element('div', 'value', value), element('div', 'note', note));

function showHealth(text, level) {
  $('health').textContent = text;
  $('health').className = $('ensemble').className = level;
}

function show(status) {
  const number = value => status.zxid ? value.toLocaleString('en') : '-';
  if (status.is_ready) showHealth('ready for the switch', 'good');
  else showHealth(['proved', 'finished'].includes(status.state) ? 'switching' : 'not ready', 'warn');
  $('summary').textContent = status.summary;
  $('figures').replaceChildren(
    card('Lag', `${number(status.lag_ms)} ms`, `${number(status.lag_transactions)} transactions`),
    card('Zxid', status.zxid || '-', 'of the copy'),
    card('Nodes', number(status.node_count), `${number(status.session_count)} sessions`),
    card('Verified', number(status.verified_count), "of ZooKeeper's digests"));
  $('next').textContent = status.next_step || 'wait';
  $('findings').replaceChildren(
    ...status.objections.map(text => element('p', 'bad', text)), ...status.notes.map(text => element('p', 'warn', text)));
  const levels = { running: 'good', stopped: 'soft', unreachable: 'bad' };
  $('old').replaceChildren(...status.old_servers.map(server => element('tr', '',
    ...[server.id, server.host, server.role].map(text => element('td', '', text)), element('td', levels[server.state], server.state))));
}

async function refresh() {
  let problem = '';
  try {
    const token = $('token').value.trim();
    const answer = await fetch('/v1/takeover',
      { headers: token ? { Authorization: `Bearer ${token}` } : {}, credentials: 'omit', signal: AbortSignal.timeout(1500) });
    if (answer.status === 404) return location.reload();
    $('sign-in').hidden = answer.status !== 401;
    if (answer.ok) show(await answer.json());
    else problem = answer.status === 401 ? 'Enter the token of the server.' : (await answer.json()).detail;
  } catch {
    problem = 'The server does not answer.';
  }
  if (problem) showHealth('unknown', 'bad');
  $('alert').textContent = problem;
  $('alert').hidden = !problem;
  document.body.classList.toggle('lost', problem !== '' && $('sign-in').hidden);
  setTimeout(refresh, 500);
}

document.documentElement.dataset.theme =
  localStorage.getItem('theme') || (matchMedia('(prefers-color-scheme: dark)').matches ? 'dark' : 'light');
refresh();
