// The members' metrics over time. Rates and latencies come from the differences between two reports.

const seconds = (from, to) => (to.ms - from.ms) / 1000;

// Returns the value of a counter or gauge: the sum over all its series, or over those with the given label value.
export function figure(report, name, label) {
  let sum = 0;
  for (const one of report.figures) {
    if (one.name === name && (!label || Object.values(one.labels).includes(label))) sum += Number(one.value);
  }
  return sum;
}

// Returns how much a counter has grown in the last half minute.
export const lately = (report, name) =>
  report.figures.filter((one) => one.name === name).reduce((sum, one) => sum + Number(one.lately), 0);

function sampleOf(member) {
  const { report } = member;
  const times = report.figures.find((one) => one.name === 'henge_request_duration_seconds');
  const reads = figure(report, 'henge_requests_total', 'get');
  return {
    ms: Number(member.reported_ms),
    reads,
    cpu: report.cpu_seconds,
    writes: figure(report, 'henge_requests_total') - reads,
    buckets: (times?.buckets ?? []).map((bucket) => ({ upTo: Number(bucket.up_to), count: Number(bucket.count) })),
  };
}

// Returns the latency below which the fraction `share` of the requests lie. Like Prometheus, it assumes that requests
// are spread evenly within a histogram bucket.
export function quantile(buckets, share) {
  const total = buckets.reduce((sum, bucket) => sum + bucket.count, 0);
  if (total === 0) return null;
  let left = total * share;
  let from = 0;
  for (const { upTo, count } of buckets) {
    if (count >= left) return Number.isFinite(upTo) ? from + ((upTo - from) * left) / count : from;
    left -= count;
    from = upTo;
  }
  return from;
}

// Sums histograms. Buckets are matched by their upper bounds and not by position, because members of different releases
// have different bounds.
function sumBuckets(lists) {
  const counts = new Map();
  for (const { upTo, count } of lists.flat()) counts.set(upTo, (counts.get(upTo) ?? 0) + count);
  return [...counts].map(([upTo, count]) => ({ upTo, count })).sort((a, b) => a.upTo - b.upTo);
}

const grown = (from, to) =>
  to.buckets.map(({ upTo, count }, i) => ({ upTo, count: count - (from.buckets[i]?.count ?? 0) }));

// The recent samples of each member. Latencies cover a longer span than rates, because the 99th percentile of a few
// requests says little.
export class Past {
  static spanMs = 10_000;

  constructor() {
    this.samples = new Map();
  }

  // Adds the newest reports. Returns the cluster's {reads, writes, p99}, each null if it is unknown.
  add(members) {
    const loads = [];
    for (const member of members) {
      if (!member.report) continue;
      this.#take(member.member, sampleOf(member));
      const load = member.silent ? null : this.of(member.member);
      if (load) loads.push(load);
    }
    const sum = (what) => (loads.length > 0 ? loads.reduce((total, load) => total + load[what], 0) : null);
    return { reads: sum('reads'), writes: sum('writes'), p99: quantile(sumBuckets(loads.map((l) => l.buckets)), 0.99) };
  }

  #take(id, sample) {
    const samples = this.samples.get(id) ?? [];
    const last = samples.at(-1);
    if (last?.ms === sample.ms) return;
    // A counter that falls means that the node has restarted, so the older samples are dropped.
    if (last && (last.reads + last.writes > sample.reads + sample.writes || last.cpu > sample.cpu)) samples.length = 0;
    samples.push(sample);
    while (samples.length > 2 && sample.ms - samples[1].ms >= Past.spanMs) samples.shift();
    this.samples.set(id, samples);
  }

  // Returns the load of one member, or null if it has not yet reported twice.
  of(id) {
    const samples = this.samples.get(id) ?? [];
    if (samples.length < 2) return null;
    const [before, last] = samples.slice(-2);
    const buckets = grown(samples[0], last);
    return {
      reads: (last.reads - before.reads) / seconds(before, last),
      writes: (last.writes - before.writes) / seconds(before, last),
      cores: (last.cpu - before.cpu) / seconds(before, last),
      buckets,
      p99: quantile(buckets, 0.99),
    };
  }
}
