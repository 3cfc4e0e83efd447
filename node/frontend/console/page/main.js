// Polls the node every two seconds, and passes each part of the page its data.

import { Refusal, read } from './api.js';
import { bucketsView } from './buckets.js';
import { cachesView, showHotKeys } from './caches.js';
import { Chart } from './chart.js';
import { byId, el, show } from './dom.js';
import { Past, figure } from './figures.js';
import { findingsOf } from './findings.js';
import { bytes, count, duration, latency, time } from './format.js';
import { Keys } from './keys.js';
import { redisView } from './redis.js';
import { membersTable, sightTable } from './members.js';
import {
  comparesAll,
  entropyView,
  hintsPending,
  hintsView,
  movesShare,
  movesView,
  oldestDifference,
} from './repair.js';
import { Ring } from './ring.js';
import { showSites } from './sites.js';
import { warningsView } from './warnings.js';

const pauseMs = 2000;

const keys = new Keys();
const ring = new Ring(byId('ring'));
const past = new Past();
const throughput = new Chart(byId('throughput'), {
  title: 'Requests',
  text: (value) => `${count(value)}/s`,
  lines: [
    { name: 'reads', class: 'line1' },
    { name: 'writes', class: 'line2' },
  ],
});
const slowest = new Chart(byId('latency'), {
  title: 'Latency',
  text: latency,
  lines: [{ name: 'p99: 99 of 100 requests take less', class: 'line1' }],
});

let ringVersion = null;
let paused = false;
let answered = null; // When the node last answered.
let timer;

// A removed member is meant to be stopped. Once it is silent, it does not count as part of the cluster.
const isPart = (member) => !(member.status === 'removed' && member.silent);

// Builds the list item of a finding. Leaves out the title if the headline already shows it.
function findingItem({ level, title, detail, next }, headline) {
  return el(
    'li',
    { class: level },
    title !== headline && el('strong', {}, title),
    detail && el('span', {}, detail),
    next && (next.startsWith('henge ') ? el('code', {}, next) : el('span', { class: 'soft' }, next)),
  );
}

function headlineOf(whole, urgent) {
  if (!whole) return 'Some keys can’t be served';
  if (urgent.length === 0) return 'All is well';
  return urgent.length === 1 ? urgent[0].title : `${urgent[0].title}, and ${urgent.length - 1} more`;
}

// Shows the overall verdict. It is red only if keys can't be served or were lost, because with any other problem the
// cluster still does its work.
function showVerdict(cluster) {
  const findings = findingsOf(cluster);
  const urgent = findings.filter((finding) => finding.level !== 'note');
  const lost = cluster.problems.some((problem) => problem.critical);
  const headline = headlineOf(cluster.whole, urgent);
  byId('verdict').dataset.level = !cluster.whole || lost ? 'bad' : urgent.length > 0 ? 'warn' : 'good';
  show(byId('headline'), headline);
  show(byId('summary'), `${cluster.summary}.`);
  show(
    byId('findings'),
    findings.slice(0, 12).map((finding) => findingItem(finding, headline)),
  );
  document.title = cluster.whole && urgent.length === 0 ? 'Henge' : `${headline} – Henge`;
}

function showGlance({ members, moves }) {
  const reports = members.filter((member) => member.report && !member.silent).map((member) => member.report);
  const difference = oldestDifference(members);
  const share = movesShare(moves);
  const hints = hintsPending(members);
  const fact = (title, value, unit) =>
    el('div', {}, el('dt', {}, title), el('dd', {}, value, unit && el('span', { class: 'soft' }, ` ${unit}`)));
  show(
    byId('glance'),
    fact('Data on all members', bytes(reports.reduce((sum, report) => sum + figure(report, 'henge_data_bytes'), 0))),
    fact('Hints pending', count(hints), hints === 1 ? 'record' : 'records'),
    fact('Oldest difference', difference !== null ? duration(difference) : comparesAll(members) ? 'none' : 'unknown'),
    fact('Moves', share === null ? 'none' : `${Math.round(share * 100)} %`, share === null ? '' : 'copied'),
  );
}

async function showRing(cluster) {
  if (ringVersion !== cluster.state_version) {
    const { state_version: version, arcs } = await read('/api/v1/ring');
    ring.setArcs(arcs);
    ringVersion = version;
  }
  ring.showMembers(cluster.members);
}

function showDetails(cluster) {
  const { members, moves } = cluster;
  show(byId('members'), membersTable(members, past, ring));
  show(byId('warnings'), warningsView(cluster));
  show(byId('buckets'), bucketsView(cluster), cachesView(cluster), redisView(cluster));
  show(byId('sight'), sightTable(members));
  show(byId('entropy'), entropyView(members));
  show(byId('hints'), hintsView(members));
  show(byId('moves'), movesView(moves));
  show(byId('cluster'), BigInt(cluster.cluster).toString(16).padStart(16, '0').slice(0, 8));
  keys.update(cluster);
  showHotKeys(cluster);
  showSites();
}

function showAge(cluster) {
  const self = cluster.members.find((member) => member.member === cluster.self);
  show(byId('age'), `as ${self?.name ?? 'this node'} sees it at ${time(answered)}`);
}

function showSilence(error) {
  document.body.classList.add('stale');
  byId('verdict').dataset.level = 'bad';
  show(byId('headline'), error.message);
  show(byId('summary'), answered ? `What follows is from ${time(answered)}. Open the console of another member.` : '');
  show(byId('findings'));
}

async function look() {
  clearTimeout(timer);
  try {
    const cluster = await read('/api/v1/cluster');
    answered = new Date();
    cluster.members = cluster.members.filter(isPart);
    document.body.classList.remove('stale');
    const { reads, writes, p99 } = past.add(cluster.members);
    throughput.add(answered.getTime(), [reads, writes]);
    slowest.add(answered.getTime(), [p99]);
    await showRing(cluster);
    showDetails(cluster);
    showAge(cluster);
    showVerdict(cluster);
    showGlance(cluster);
  } catch (error) {
    showSilence(error);
    if (!(error instanceof Refusal)) throw error; // Any other error is a bug of this page, so let the browser log it.
  } finally {
    clearTimeout(timer);
    if (!paused && !document.hidden) timer = setTimeout(look, pauseMs);
  }
}

byId('pause').addEventListener('click', (event) => {
  paused = !paused;
  event.target.setAttribute('aria-pressed', String(paused));
  clearTimeout(timer);
  if (!paused) look();
});
document.addEventListener('visibilitychange', () => {
  if (!document.hidden && !paused) look();
});
look();
