// The differences between two texts, line by line.
'use strict';

const marked = (sign, lines) => lines.map(line => [sign, line]);

/** Aligns two lists by their longest common subsequence. Long ones count as replaced, because the work is quadratic. */
function alignedLines(before, after) {
  if (before.length * after.length > 4e6) return [...marked('-', before), ...marked('+', after)];
  const width = after.length + 1, common = new Uint16Array((before.length + 1) * width);
  for (let left = before.length - 1; left >= 0; left--) {
    for (let right = after.length - 1; right >= 0; right--) {
      const at = left * width + right;
      common[at] = before[left] === after[right] ? common[at + width + 1] + 1 : Math.max(common[at + width], common[at + 1]);
    }
  }
  const lines = [];
  let left = 0, right = 0;
  while (left < before.length && right < after.length) {
    const at = left * width + right;
    const sign = before[left] === after[right] ? ' ' : common[at + width] >= common[at + 1] ? '-' : '+';
    lines.push([sign, sign === '+' ? after[right] : before[left]]);
    if (sign !== '+') left++;
    if (sign !== '-') right++;
  }
  return [...lines, ...marked('-', before.slice(left)), ...marked('+', after.slice(right))];
}

/** All lines as [sign, text]; the sign is '-', '+' or ' '. */
function comparedLines(before, after) {
  const shorter = Math.min(before.length, after.length);
  let head = 0, tail = 0;
  while (head < shorter && before[head] === after[head]) head++;
  while (head + tail < shorter && before.at(-1 - tail) === after.at(-1 - tail)) tail++;
  const middle = lines => lines.slice(head, lines.length - tail);
  return [...marked(' ', before.slice(0, head)), ...alignedLines(middle(before), middle(after)), ...marked(' ', before.slice(before.length - tail))];
}

/** Shows the changed lines and the three around them. */
function differences(before, after) {
  const context = 3, rowCountMax = 2000;
  const lines = comparedLines(before, after), rows = [];
  const isNear = at => lines.slice(Math.max(0, at - context), at + context + 1).some(([sign]) => sign !== ' ');
  for (const [at, [sign, text]] of lines.entries()) {
    if (rows.length === rowCountMax) {
      rows.push(h('span', {class: 'soft'}, '... ' + count.format(lines.length - at) + ' more lines'));
      break;
    }
    if (isNear(at)) rows.push(h({'-': 'del', '+': 'ins'}[sign] || 'span', {}, sign + ' ' + text));
    else if (at === 0 || isNear(at - 1)) rows.push(h('span', {class: 'soft'}, '  ...'));
  }
  return h('pre', {class: 'differences'}, rows);
}
