// Lists the cluster's problems, the worst first. A finding is {level: 'bad' | 'warn' | 'note', title, detail, next}.
// `next` is a command that tells more, or advice.

import { duration } from './format.js';
import { lately } from './figures.js';
import { downSince, sightOf } from './members.js';
import { oldestDifference } from './repair.js';

// These thresholds match the alerts in deploy/prometheus. A problem that repairs itself sooner needs no operator.
const oldHintsSeconds = 3600;
const oldDifferenceSeconds = 3600;
const clockOffMs = 60_000;

const levels = ['bad', 'warn', 'note'];

const capital = (text) => `${text[0].toUpperCase()}${text.slice(1)}`;
const sentence = (text) => `${capital(text)}.`;

const ofState = {
  waiting: ['bad', 'serves nobody'],
  stalled: ['bad', 'has a disk that does not work'],
  failed: ['bad', 'has failed', 'Its log says why; the process ends.'],
  second: ['bad', 'is a second process', 'Another live process of this member exists: stop one of the two.'],
  'given-up': ['bad', 'was given up', 'The cluster was recovered without it.'],
  draining: ['note', 'is shutting down'],
  recovering: ['warn', 'rebuilds its data', 'The other owners answer reads in its place: stop none of them.'],
};

const disks = {
  'no-copies': ['warn', 'has a disk that fills up', 'It takes no copies of partitions.'],
  'control-only': ['bad', 'has a full disk', 'It refuses puts and still serves reads.'],
  full: ['bad', 'has a full disk', 'It refuses puts and deletes, and still serves reads.'],
};

function silentMember(member, members) {
  const seenBy = members.filter((one) => one !== member && one.report && !one.silent);
  const views = seenBy.map((one) => sightOf(one.report.peers.find((peer) => peer.member === member.member))[1]);
  const dead = views.filter((view) => view === 'dead').length;
  const others = dead > 0 ? `${dead} of ${seenBy.length} members that answer believe it dead.` : '';
  const since = downSince(member, members);
  return {
    level: 'bad',
    title: `${member.name} does not answer`,
    detail: [sentence(member.silent), since && `It has been ${since}.`, others]
      .filter(Boolean)
      .join(' '),
    next: 'Does henged run on its machine, and what does its log say?',
  };
}

function ofMember({ name, report }) {
  const found = [];
  const add = (entry, next = 'henge status') =>
    entry &&
    found.push({ level: entry[0], title: `${name} ${entry[1]}`, detail: entry[2] ?? report.serves_nobody ?? '', next });
  add(ofState[report.state]);
  if (report.state === 'serving' && report.not_ready) add(['warn', 'is not ready', sentence(report.not_ready)]);
  add(disks[report.disk], 'Free space there, add a node, or lower its weight.');
  const ahead = Number(report.clock_ahead_ms);
  if (Math.abs(ahead) > clockOffMs) {
    add(
      [
        'warn',
        `has a clock that is ${duration(Math.abs(ahead) / 1000)} ${ahead > 0 ? 'ahead' : 'behind'}`,
        'Expiry times and last-writer-wins stamps are wrong.',
      ],
      'Set it right.',
    );
  }
  const failed =
    lately(report, 'henge_coordinator_quorum_failures_total') + lately(report, 'henge_deadline_exceeded_total');
  if (failed > 0) {
    add(
      ['warn', `ended ${failed} ${failed === 1 ? 'request' : 'requests'} without a quorum just now`, ''],
      'henge explain KEY',
    );
  }
  if (lately(report, 'henge_requests_refused_total') > 0) {
    add(['warn', 'refuses requests', 'Too many are in flight.'], 'henge status');
  }
  for (const hint of report.hints) {
    const age = Number(hint.hints) > 0 && Number(hint.since_ms) > 0 ? (Date.now() - Number(hint.since_ms)) / 1000 : 0;
    if (age > oldHintsSeconds)
      add(['warn', `has kept hints for ${duration(age)}`, 'Their target has not taken them.'], 'henge entropy');
  }
  return found;
}

// Returns a finding for each pair of members that both answer the console, although one of them can't reach the other.
function brokenSights(members) {
  const speaking = members.filter((member) => member.report && !member.silent);
  return speaking.flatMap((one) =>
    speaking.flatMap((other) => {
      if (one === other) return [];
      const [level, sight] = sightOf(one.report.peers.find((peer) => peer.member === other.member));
      if (level === 'good' || sight === 'slow') return [];
      return [
        {
          level: 'warn',
          title: `${one.name} sees ${other.name} as ${sight}`,
          detail: 'Both answer this node: look at the network between them.',
          next: 'henge status --peers',
        },
      ];
    }),
  );
}

// Turns a problem that the node has reported into a finding. The first clause of its text becomes the title.
function ofProblem({ member, what, advice, critical }) {
  const [, title, rest] = what.match(/^(.*?)(?:(?::|, and|, so|, which) (.*))?$/);
  return {
    level: critical ? 'bad' : 'warn',
    title: member ? `${member} ${title}` : capital(title),
    detail: rest ? sentence(member ? `it ${what}` : what) : '',
    next: advice.startsWith('henge ') ? advice : sentence(advice),
  };
}

export function findingsOf({ members, moves, problems }) {
  const found = members.filter((member) => member.silent).map((member) => silentMember(member, members));
  found.push(...problems.map(ofProblem));
  const speaking = members.filter((member) => member.report && !member.silent);
  found.push(...speaking.flatMap(ofMember), ...brokenSights(members));
  const difference = oldestDifference(members);
  if (difference > oldDifferenceSeconds) {
    found.push({
      level: 'warn',
      title: `Replicas have differed for ${duration(difference)}`,
      detail: '',
      next: 'henge entropy',
    });
  }
  const versions = [...new Set(speaking.map((member) => member.report.version))];
  if (versions.length > 1) {
    found.push({ level: 'note', title: 'Members run several versions', detail: versions.sort().join(', '), next: '' });
  }
  if (moves && moves.planned + moves.copying + moves.ending > moves.paused) {
    found.push({ level: 'note', title: 'Partitions are moving', detail: '', next: 'henge cluster status' });
  }
  return found.sort((a, b) => levels.indexOf(a.level) - levels.indexOf(b.level));
}
