// The members: what each reports about itself, and how it sees its peers.

import { el, table } from './dom.js';
import { bytes, count, duration, latency, percent, time } from './format.js';
import { figure } from './figures.js';
import { hueOf } from './ring.js';

const states = {
  serving: ['good', 'serving'],
  recovering: ['note', 'comparing data'],
  waiting: ['bad', 'waiting for others'],
  stalled: ['bad', 'disk stalled'],
  draining: ['note', 'shutting down'],
  second: ['bad', 'second process'],
  left: ['note', 'left'],
  'given-up': ['bad', 'given up'],
  failed: ['bad', 'failed'],
};

const mark = (level, text) => el('span', { class: `mark ${level}` }, text);

export function stateOf({ report, silent }) {
  if (silent) return mark('bad', 'no answer');
  return mark(...(states[report.state] ?? ['note', report.state]));
}

// Returns "down since 14:03:27", with the earliest time at which a peer lost contact with the member. Returns an empty
// text if no peer has lost contact.
export function downSince({ member }, members) {
  const times = members
    .filter((one) => one.report && !one.silent)
    .map((one) => Number(peerOf(one.report, member)?.down_ms ?? -1));
  const ms = Math.max(...times);
  if (ms < 0) return '';
  const since = new Date(Date.now() - ms);
  return `down since ${ms < 86_400_000 ? time(since) : since.toLocaleString('en-GB')}`;
}

// Formats a member's CPU use as a percentage of the cores that its process may use.
function cpuOf(report, load) {
  const cores = figure(report, 'henge_cpu_millicores') / 1000;
  return load && cores > 0 ? `${Math.round((load.cores * 100) / cores)} %` : '–';
}

const below = (text) => text && el('span', { class: 'soft below' }, text);

const keysOf = (report) => report.keys.reduce((sum, bucket) => sum + Number(bucket.live), 0);

export function membersTable(members, past, ring) {
  const shares = ring.shares();
  const columns = [
    ['Member'],
    ['State'],
    ['Owns', 'number'],
    ['Requests', 'number'],
    ['p99', 'number'],
    ['Keys', 'number'],
    ['Data', 'number'],
    ['Disk free', 'number'],
    ['CPU', 'number'],
    ['Memory', 'number'],
    ['Up', 'number'],
    ['Version', 'number'],
  ];
  return table(
    'Members',
    columns,
    members.map((member) => {
      const { report, silent, name, zone } = member;
      const title = el(
        'span',
        {},
        el('span', { class: `swatch ${hueOf(member.member)}`, 'aria-hidden': 'true' }),
        name,
        zone && el('span', { class: 'soft' }, ` ${zone}`),
        below(`clients ${member.client_address}`),
        below(`peers ${member.peer_address}`),
      );
      const owns = percent(shares.get(member.member)?.owned ?? 0, ring.total);
      if (!report || silent) {
        const state = el('span', {}, stateOf(member), below(downSince(member, members)));
        return [title, state, owns, ...columns.slice(3).map(() => '–')];
      }
      const load = past.of(member.member);
      return [
        title,
        stateOf(member),
        owns,
        load ? `${count(load.reads + load.writes)}/s` : '–',
        load?.p99 ? latency(load.p99) : '–',
        count(keysOf(report)),
        bytes(figure(report, 'henge_data_bytes')),
        bytes(figure(report, 'henge_disk_free_bytes')),
        cpuOf(report, load),
        bytes(Number(report.resident_bytes)),
        duration(Number(report.uptime_s)),
        report.version,
      ];
    }),
  );
}

// Returns [level, text] for how a member sees a peer. In a large cluster, a report leaves out the healthy peers, so a
// missing `peer` is up.
export function sightOf(peer) {
  if (!peer) return ['good', 'up'];
  if (peer.liveness === 'dead') return ['bad', 'dead'];
  if (peer.liveness === 'suspect') return ['warn', 'suspect'];
  if (!peer.connected) return ['warn', 'unreachable'];
  if (peer.disqualified) return ['warn', 'slow'];
  return ['good', Number(peer.latency_p95_us) > 0 ? latency(Number(peer.latency_p95_us) / 1e6) : 'up'];
}

const peerOf = (report, id) => report.peers.find((peer) => peer.member === id);

// Shows how the members see each other: as a matrix for a few members, and as a list of exceptions for many.
export function sightTable(members) {
  if (members.length === 1) return [el('p', { class: 'soft' }, 'There is one member.')];
  const speaking = members.filter((member) => member.report && !member.silent);
  if (members.length > 12) return sightList(members, speaking);
  const cells = (row) =>
    members.map((column) => {
      if (row === column) return el('td', { class: 'self' }, '–');
      return el('td', {}, mark(...sightOf(peerOf(row.report, column.member))));
    });
  return [
    el(
      'div',
      { class: 'scrolls', tabindex: 0, role: 'region', 'aria-label': 'Who sees whom' },
      el(
        'table',
        { class: 'matrix' },
        el(
          'thead',
          {},
          el(
            'tr',
            {},
            el('td', { class: 'soft' }, 'sees'),
            members.map(({ name }) => el('th', { scope: 'col' }, name)),
          ),
        ),
        el(
          'tbody',
          {},
          members.map((row) =>
            el(
              'tr',
              {},
              el('th', { scope: 'row' }, row.name),
              speaking.includes(row) ? cells(row) : el('td', { colspan: members.length, class: 'soft' }, 'no answer'),
            ),
          ),
        ),
      ),
    ),
    el('p', { class: 'soft' }, 'The time is the 95th percentile of its answers.'),
  ];
}

// Lists the unhealthy peers in lines such as "n3 dead to all others" or "n4 suspect to n1, n2".
function sightList(members, speaking) {
  const lines = members.flatMap((seen) => {
    const observers = speaking.filter((one) => one !== seen);
    const bySight = new Map();
    for (const one of observers) {
      const [level, sight] = sightOf(peerOf(one.report, seen.member));
      if (level !== 'good') bySight.set(sight, { level, names: [...(bySight.get(sight)?.names ?? []), one.name] });
    }
    return [...bySight].map(([sight, { level, names }]) =>
      el(
        'li',
        {},
        el('strong', {}, seen.name),
        ' ',
        mark(level, sight),
        ` to ${names.length === observers.length ? 'all others' : names.join(', ')}`,
      ),
    );
  });
  return lines.length > 0
    ? [el('ul', { class: 'plain' }, lines)]
    : [el('p', {}, 'All members that answer see all others.')];
}
