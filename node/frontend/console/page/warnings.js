// The warnings in the members' logs, the newest first.

import { el, table } from './dom.js';
import { count, time } from './format.js';

const shownMax = 12;
const recentMs = 3_600_000;

// Renders the Markdown that explains a warning. Text between backticks becomes code, and a link keeps only its text.
const meaningOf = (text) =>
  text
    .replace(/\[([^\]]*)\]\([^)]*\)/g, '$1')
    .split('`')
    .map((part, i) => (i % 2 === 1 ? el('code', {}, part) : part));

export function warningsView({ members, now_ms: now }) {
  const warnings = members
    .flatMap(({ name, report, reported_ms: reported }) =>
      (report?.warnings ?? []).map((warning) => ({
        ...warning,
        name,
        ago: Number(warning.ago_ms) + Number(now) - Number(reported),
      })),
    )
    .filter((warning) => warning.ago < recentMs)
    .sort((a, b) => a.ago - b.ago);
  if (warnings.length === 0) return [el('p', {}, 'No member has logged a warning in the last hour.')];
  return [
    table(
      'Recent warnings',
      [['Event'], ['Logged by'], ['About'], ['Last', 'number'], ['Times', 'number'], ['Meaning', 'prose']],
      warnings
        .slice(0, shownMax)
        .map((warning) => [
          warning.event,
          warning.name,
          warning.peer || '–',
          time(new Date(Date.now() - warning.ago)),
          count(Number(warning.count)),
          el('span', {}, meaningOf(warning.meaning)),
        ]),
    ),
    el('p', { class: 'soft' }, 'The log of each member has the details.'),
  ];
}
