// What the replicas still lack: differences that anti-entropy has found, hints, and moves in progress.

import { el, table } from './dom.js';
import { bytes, counted, duration } from './format.js';

const reports = (members) => members.filter((member) => member.report && !member.silent);
const nameOf = (members, id) => members.find((member) => member.member === id)?.name ?? `member ${id}`;

// ---- Anti-entropy

// Formats a range of ages: "12 s to 40 s", "12 s or more".
function ageText(least, most) {
  if (least === null) return '–';
  return most === null ? `${duration(least)} or more` : `${duration(least)} to ${duration(most)}`;
}
const secondsOf = (ms) => (ms === undefined ? null : Number(ms) / 1000);

// Returns one entry for each pair of members that share partitions, with the anti-entropy result of the member that has
// found more differences.
function pairsOf(members) {
  const speaking = new Set(reports(members).map(({ member }) => member));
  const pairs = new Map();
  for (const { member, report } of reports(members)) {
    for (const peer of report.entropy) {
      const key = [member, peer.member].sort((a, b) => a - b).join('/');
      pairs.set(key, [...(pairs.get(key) ?? []), peer]);
    }
  }
  return [...pairs].map(([key, sides]) => {
    const ids = key.split('/').map(Number);
    const worst = sides.reduce((a, b) => (Number(b.segments_differing) > Number(a.segments_differing) ? b : a));
    return {
      names: ids.map((id) => nameOf(members, id)),
      state: stateOf(
        sides,
        worst,
        ids.every((id) => speaking.has(id)),
      ),
      segments: Number(worst.segments_differing),
      least: secondsOf(worst.oldest_ms),
      most: secondsOf(worst.oldest_max_ms),
      compared: Math.min(...sides.map((side) => secondsOf(side.finished_ms) ?? Infinity)),
    };
  });
}

function stateOf(sides, worst, bothAnswer) {
  if (sides.length === 2 && sides[0].hash === sides[1].hash) return 'equal';
  if (!bothAnswer || sides.some((side) => side.unreachable)) return 'not reachable';
  if (Number(worst.segments_differing) > 0) return 'differ';
  return sides.some((side) => side.finished_ms !== undefined) ? 'being written' : 'never compared';
}

// Returns the greatest known age of a difference in seconds, or null if there is none.
export function oldestDifference(members) {
  const ages = pairsOf(members)
    .filter((pair) => pair.segments > 0 && pair.least !== null)
    .map((pair) => pair.least);
  return ages.length > 0 ? Math.max(...ages) : null;
}

// Returns whether all members answer and can reach their peers to compare records.
export const comparesAll = (members) =>
  members.every((member) => !member.silent) && pairsOf(members).every((pair) => pair.state !== 'not reachable');

// Lists only the pairs of members with a problem. Pairs that differ only by writes in progress are common, and are left
// out.
export function entropyView(members) {
  if (members.length === 1) return [el('p', {}, 'There is no other copy to compare with.')];
  const pairs = pairsOf(members);
  const odd = pairs.filter((pair) => !['equal', 'being written'].includes(pair.state));
  if (pairs.every((pair) => pair.state === 'equal')) return [el('p', {}, 'All replicas hold equal records.')];
  if (odd.length === 0) return [el('p', {}, 'The last anti-entropy rounds found no difference.')];
  const summary = odd.length < pairs.length ? 'The other members have no known difference.' : '';
  const columns = [
    ['Between'],
    ['State'],
    ['Segments that differ', 'number'],
    ['Oldest difference', 'number'],
    ['Compared', 'number'],
  ];
  return [
    table(
      'Replicas that may differ',
      columns,
      odd
        .slice(0, 30)
        .map((pair) => [
          pair.names.join(' and '),
          pair.state,
          pair.segments,
          pair.segments > 0 ? ageText(pair.least, pair.most) : '–',
          Number.isFinite(pair.compared) ? `${duration(pair.compared)} ago` : 'never',
        ]),
    ),
    el('p', { class: 'soft' }, summary),
  ];
}

// ---- Hints

const pendingHints = (members) =>
  reports(members).flatMap(({ name, report }) =>
    report.hints.filter((hint) => Number(hint.hints) > 0).map((hint) => ({ keeper: name, ...hint })),
  );

export const hintsPending = (members) => pendingHints(members).reduce((sum, hint) => sum + Number(hint.hints), 0);

export function hintsView(members) {
  const pending = pendingHints(members);
  if (pending.length === 0) return [el('p', {}, 'No hints are pending.')];
  const age = (hint) =>
    Number(hint.since_ms) > 0 ? duration(Math.max(0, Date.now() - Number(hint.since_ms)) / 1000) : '–';
  return [
    el('p', {}, 'Pending hints. They are delivered once their target answers.'),
    table(
      'Pending hints',
      [['Kept by'], ['For'], ['Hints', 'number'], ['Size', 'number'], ['Oldest', 'number']],
      pending
        .slice(0, 30)
        .map((hint) => [
          hint.keeper,
          nameOf(members, hint.target),
          Number(hint.hints).toLocaleString('en'),
          bytes(Number(hint.bytes)),
          age(hint),
        ]),
    ),
  ];
}

// ---- Moves

const movingOf = (moves) => (moves ? moves.planned + moves.copying + moves.ending : 0);

// Returns the fraction of the partition copies that the moves have finished, from 0 to 1, or null if nothing moves.
export function movesShare(moves) {
  if (movingOf(moves) === 0) return null;
  return moves.copies_begun > moves.copies_left ? (moves.copies_begun - moves.copies_left) / moves.copies_begun : 0;
}

const waits = {
  silent: 'does not answer',
  settling: 'ends earlier requests',
  copying: 'copies them',
  'giving-up': 'sends its last records to the new owners',
  'no-room': 'has no room for them: free space there',
  stopped: 'has left, but stopped before it learned that: the others forget it after an hour',
};

export function movesView(moves) {
  const share = movesShare(moves);
  if (share === null) return [el('p', {}, 'No partition moves.')];
  const seconds = Number(moves.left_ms) / 1000;
  const estimate = seconds > 0 && moves.paused === 0 ? `, ${duration(seconds)} left at this pace` : '';
  const left = moves.copies_left === 0 ? ', finishing' : estimate;
  const done = `${Math.round(share * 100)} % of the copies are made`;
  // `henge cluster abort` can undo only the moves that are still planned or copying.
  const turnsBack = moves.planned + moves.copying > 0;
  const advice = (wait) =>
    wait.reason === 'no-room' && turnsBack ? ', or turn the moves back with henge cluster abort' : '';
  return [
    el(
      'div',
      {
        class: 'progress',
        role: 'progressbar',
        'aria-label': 'Copies made',
        'aria-valuemin': 0,
        'aria-valuemax': 100,
        'aria-valuenow': Math.round(share * 100),
      },
      el('span', { style: { width: `${share * 100}%` } }),
    ),
    el('p', {}, el('strong', {}, done), left),
    el(
      'p',
      {},
      `${counted(movingOf(moves), 'partition')} in all: ${moves.planned} have not begun, `,
      `${moves.copying} are being copied, ${moves.ending} have their new owners and give up the old copies`,
      moves.paused > 0 ? `, ${moves.paused} are paused.` : '.',
    ),
    el(
      'ul',
      { class: 'plain' },
      moves.waits.map((wait) =>
        el(
          'li',
          {},
          `${counted(wait.partitions, 'partition')}: ${wait.name} ${waits[wait.reason] ?? wait.reason}${advice(wait)}`,
        ),
      ),
    ),
  ];
}
