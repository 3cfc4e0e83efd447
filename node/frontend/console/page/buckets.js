// The buckets: their settings, and about how many keys each has.

import { el, table } from './dom.js';
import { bytes, count, duration, percent } from './format.js';

const shownMax = 50;
const partitions = 16_384;

const quorum = (needed) => (needed === 0 ? 'majority' : String(needed));

function placementOf({ placement, tablets }) {
  if (!tablets) return placement;
  if (tablets === 'per-slot') return 'spread per slot';
  return `spread over ${tablets} ${tablets === '1' ? 'tablet' : 'tablets'}`;
}

function conflictsOf(bucket) {
  const { kind, conflict } = bucket;
  if (kind === 'cache') return `none: cache, ${placementOf(bucket)}`;
  if (kind === 'typed') return `merged: typed, ${placementOf(bucket)}`;
  return { lww: 'last writer wins', none: 'none: linearizable' }[conflict] ?? conflict;
}

// Estimates the number of keys in a bucket. Several members hold each key, so the sum of the members' counts is divided
// by the average number of reporting members that own a partition.
function keysOf(bucket, reports) {
  const copies = reports.reduce((sum, report) => sum + Number(report.owned_partitions), 0) / partitions;
  const held = reports.flatMap((report) => report.keys).filter((keys) => keys.bucket === bucket.id);
  if (bucket.kind === 'cache') return '–';
  return copies > 0 ? count(held.reduce((sum, keys) => sum + Number(keys.live), 0) / copies) : '–';
}

function splitView(split) {
  const how = split.waits_for ? `waits: ${split.waits_for}` : `has copied ${percent(split.share, 1)}`;
  return el('p', { class: 'soft' }, `The split of slots ${split.first_slot}–${split.last_slot} of ${split.bucket} ${how}`);
}

function tabletsView(tablets) {
  return table(
    'Largest tablets',
    [['Largest tablets'], ['Size', 'number'], ['Owners']],
    tablets.map((one) => [
      `${one.bucket}, slots ${one.first_slot}–${one.last_slot}`,
      bytes(Number(one.record_bytes)),
      one.owners,
    ]),
  );
}

export function bucketsView({ buckets, members, tablets = [] }) {
  const reports = members
    .filter(({ report, silent }) => report && !silent && Number(report.recovering_partitions) === 0)
    .map((member) => member.report);
  return [
    table(
      'Buckets',
      [['Bucket'], ['Keys, about', 'number'], ['Conflicts'], ['Mode'], ['Read quorum'], ['Write quorum'], ['Expiry']],
      buckets
        .slice(0, shownMax)
        .map((bucket) => [
          bucket.redis_db === undefined ? bucket.name : `${bucket.name} (Redis database ${bucket.redis_db})`,
          keysOf(bucket, reports),
          conflictsOf(bucket),
          bucket.mode,
          quorum(bucket.read_quorum),
          quorum(bucket.write_quorum),
          Number(bucket.ttl_ms) > 0 ? duration(Number(bucket.ttl_ms) / 1000) : 'none',
        ]),
    ),
    buckets.length > shownMax &&
      el('p', { class: 'soft' }, `And ${count(buckets.length - shownMax)} more: henge bucket list`),
    tablets.length > 0 && tabletsView(tablets),
    reports.map(({ split }) => split && splitView(split)),
  ];
}
