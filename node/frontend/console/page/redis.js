// The Redis and Memcached metrics of each member: its clients, and the recent events at its sequencers (which order the
// commands of a partition).

import { table } from './dom.js';
import { figure, lately } from './figures.js';
import { bytes, count, percent } from './format.js';

const latelyBy = (report, name, label, value) =>
  Number(report.figures.find((one) => one.name === name && one.labels[label] === value)?.lately ?? 0);

function busiestLoop(report) {
  const shares = report.figures
    .filter((one) => one.name === 'henge_loop_busy_microseconds_total')
    .map((one) => {
      const idle = latelyBy(report, 'henge_loop_idle_microseconds_total', 'shard', one.labels.shard);
      return Number(one.lately) / Math.max(1, Number(one.lately) + idle);
    });
  return percent(Math.max(0, ...shares), 1);
}

const connections = (report) => figure(report, 'henge_resp_connections') + figure(report, 'henge_memcached_connections');

function redisRow({ name, report }) {
  const largest = bytes(figure(report, 'henge_typed_largest_collection_bytes'));
  const counts = [
    connections(report),
    figure(report, 'henge_resp_blocked_clients') + figure(report, 'henge_lock_waiters'),
    lately(report, 'henge_typed_replies_total'),
    latelyBy(report, 'henge_typed_replies_total', 'exclusive', 'false'),
    lately(report, 'henge_terms_lost_total'),
    lately(report, 'henge_resp_evicted_total') + lately(report, 'henge_memcached_evicted_total'),
  ];
  const limit = bytes(figure(report, 'henge_typed_collection_limit_bytes'));
  return [name, ...counts.map(count), busiestLoop(report), `${largest} of ${limit}`];
}

export function redisView({ members }) {
  const answering = members.filter(({ report, silent }) => report && !silent);
  const isUsed = answering.some(({ report }) => connections(report) + figure(report, 'henge_typed_replies_total') > 0);
  const numbers = ['Clients', 'Waiting', 'Commands', 'Not exclusive', 'Terms lost', 'Evicted', 'Busiest loop', 'Largest collection'];
  const columns = [['Member'], ...numbers.map((title) => [title, 'number'])];
  return isUsed && table('Redis and Memcached, in the last half minute', columns, answering.map(redisRow));
}
