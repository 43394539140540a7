// Charts of the last hour. The server keeps the points; the page adds the time since the last of them.
'use strict';

const past = {at_ms: [], marks: [], clockMs: 0};     // /v1/history, and how far the clock of the server is ahead
const seriesOfPast = ['reads_per_s', 'writes_per_s', 'read_ms', 'write_ms', 'log_ms', 'replicate_ms', 'session_count', 'outstanding_count',
  'etcd_reads_per_s', 'etcd_writes_per_s', 'etcd_read_ms', 'etcd_write_ms'];
const samples = [];             // of /v1/status, one a second, of the last minute
const hourMs = 3600000;
let pastDueAt = 0;
let pointedAt = null;           // the time under the pointer, in all charts at once

async function learnPast() {
  if (Date.now() < pastDueAt) return;
  const last = past.at_ms[past.at_ms.length - 1] || 0;
  const news = await get('/v1/history?after=' + last);
  pastDueAt = Date.now() + news.interval_ms;
  past.clockMs = news.now_ms - Date.now();
  past.marks = news.marks;
  for (const name of ['at_ms', ...seriesOfPast]) past[name] = (past[name] || []).concat(news[name]).slice(-720);
}

function learnSample(status) {
  status.at = Date.now() + past.clockMs;
  samples.push(status);
  while (samples.length > 2 && samples[1].at < status.at - 60000) samples.shift();
}

const rate = key => (now, before) =>
  Math.max(0, now[key] - before[key]) * 1000 / Math.max(1, now.at - before.at);

const callRate = kind => (now, before) =>
  Math.max(0, now.latency[kind].count - before.latency[kind].count) * 1000 / Math.max(1, now.at - before.at);

/** The mean of what was measured between two looks. */
const mean = stage => (now, before) => {
  const [a, b] = [now.latency[stage], before.latency[stage]];
  return a && b && a.count > b.count ? (a.sum_ms - b.sum_ms) / (a.count - b.count) : 0;
};

/** Times and values in the window, the newest last: the history, then what came since. */
function pointsOf(series, from) {
  const points = past.at_ms.map((at, index) => [at, past[series.past][index]]).filter(([at]) => at >= from);
  const now = samples[samples.length - 1];
  const last = points.length ? points[points.length - 1][0] : 0;
  const before = samples.findLast(each => each.at <= last) || samples[0];
  if (now && now !== before && now.at > last) points.push([now.at, series.value(now, before)]);
  return points;
}

/** The next of 1, 2, 5, 10, 20 ...: the scale does not move with each point. */
function roundUp(value) {
  const power = 10 ** Math.floor(Math.log10(value));
  return [1, 2, 5, 10].map(each => each * power).find(each => each >= value * 0.999);
}

const markText = mark => ({started: 'server # started', elected: 'server # elected leader', lost: 'server # lost',
  connected: 'server # back'}[mark.event] || mark.event).replace('#', mark.server_id);

function chart(title, format, least, series) {
  const lines = series.map((_, index) => h('polyline', {class: 'ab'[index], points: ''}));
  const svg = h('svg', {viewBox: '0 0 1000 100', preserveAspectRatio: 'none', role: 'img', 'aria-label': title}, lines);
  const top = h('span', {class: 'top'}), when = h('span', {class: 'soft'});
  const times = h('div', {class: 'times', 'aria-hidden': 'true'});
  const legend = series.map((_, index) => h('span', {class: 'ab'[index]}));
  const plot = h('div', {class: 'plot'}, svg, top);
  const node = h('div', {class: 'card chart'}, h('div', {class: 'label'}, title, when), plot, times, h('div', {class: 'legend'}, legend));
  let shown = {from: 0, span: 1};
  const point = event => {
    const box = plot.getBoundingClientRect();
    pointedAt = shown.from + shown.span * Math.min(1, Math.max(0, (event.clientX - box.left) / box.width));
    drawCharts();
  };
  plot.addEventListener('pointermove', point);
  plot.addEventListener('pointerdown', point);
  plot.addEventListener('pointerleave', () => { pointedAt = null; drawCharts(); });
  return {node, draw(span) {
    const until = Date.now() + past.clockMs, from = until - span;
    shown = {from, span};
    const x = at => (1000 * (at - from) / span).toFixed(1);
    const all = series.map(each => pointsOf(each, from));
    const most = roundUp(Math.max(...all.flat().map(([, value]) => value), least));
    top.textContent = format(most);
    all.forEach((points, index) => lines[index].setAttribute('points', points.map(([at, value]) => x(at) + ',' + (98 - 94 * value / most).toFixed(1)).join(' ')));
    const upright = (at, name) => h('line', {class: name, x1: x(at), x2: x(at), y1: 0, y2: 98});
    const marks = past.marks.filter(each => each.at_ms >= from);
    svg.replaceChildren(...[4, 51, 98].map(y => h('line', {class: 'grid', x1: 0, x2: 1000, y1: y, y2: y})),
      ...marks.map(each => upright(each.at_ms, 'mark ' + each.event)), ...pointedAt ? [upright(pointedAt, 'pointer')] : [], ...lines);
    times.replaceChildren(...[from, from + span / 2].map(at => h('span', {}, clock(at).slice(0, 5))), h('span', {}, 'now'));
    const at = points => !pointedAt ? points[points.length - 1] : points.reduce((best, each) =>
      !best || Math.abs(each[0] - pointedAt) < Math.abs(best[0] - pointedAt) ? each : best, null);
    const near = pointedAt ? marks.filter(each => Math.abs(each.at_ms - pointedAt) < span / 60) : [];
    when.textContent = pointedAt ? ' at ' + [clock(at(all[0])?.[0] || pointedAt), ...near.map(markText)].join(', ') : '';
    legend.forEach((each, index) => { each.textContent = series[index].name + ' ' + (at(all[index]) ? format(at(all[index])[1]) : '-'); });
  }};
}

let charts = [];
let chartSpan = Number(localStorage.getItem('span')) || hourMs / 6;

function drawCharts() {
  charts.forEach(each => each.draw(chartSpan));
}

/** The charts, with a choice of the time that they show. */
function chartPanel() {
  const perSecond = value => count.format(value) + ' /s';
  const ofEtcd = [
    chart('Calls of etcd clients', perSecond, 1, ['read', 'write'].map(kind => ({name: kind + 's', past: 'etcd_' + kind + 's_per_s', value: callRate('etcd_' + kind)}))),
    chart('Mean latency of etcd clients', shortTime, 0.01, ['read', 'write'].map(kind => ({name: kind, past: 'etcd_' + kind + '_ms', value: mean('etcd_' + kind)}))),
  ];
  ofEtcd.forEach(each => each.node.classList.add('etcd'));
  charts = isOnlyEtcd ? ofEtcd : [
    chart('Requests', perSecond, 1, [{name: 'reads', past: 'reads_per_s', value: rate('reads_total')}, {name: 'writes', past: 'writes_per_s', value: rate('writes_total')}]),
    chart('Mean latency', shortTime, 0.01, [{name: 'read', past: 'read_ms', value: mean('read')}, {name: 'write', past: 'write_ms', value: mean('write')}]),
    chart('Mean write time by stage', shortTime, 0.01, [{name: 'log', past: 'log_ms', value: mean('log')}, {name: 'replicate', past: 'replicate_ms', value: mean('replicate')}]),
    chart('Sessions and outstanding requests', value => count.format(value), 1, [{name: 'sessions', past: 'session_count', value: now => now.session_count},
      {name: 'outstanding', past: 'outstanding_count', value: now => now.outstanding_count}]),
    ...ofEtcd,
  ];
  const spans = [['10 min', hourMs / 6], ['1 h', hourMs]].map(([text, span]) => h('button', {type: 'button', 'aria-pressed': String(span === chartSpan),
    onclick: event => {
      chartSpan = span;
      localStorage.setItem('span', span);
      spans.forEach(each => each.setAttribute('aria-pressed', String(each === event.target)));
      drawCharts();
    }}, text));
  const events = h('p', {class: 'events soft'});
  return {node: h('section', {'aria-label': 'Charts'}, h('div', {class: 'bar'}, events, h('div', {class: 'tabs'}, spans)), h('div', {class: 'charts'}, charts.map(each => each.node))),
    draw() {
      drawCharts();
      const recent = past.marks.filter(each => each.at_ms > Date.now() + past.clockMs - hourMs).slice(-4).reverse();
      events.textContent = recent.length ? 'Last events: ' + recent.map(each => clock(each.at_ms) + ' ' + markText(each)).join('; ') : '';
    }};
}
