// The other sites, and the buckets that this cluster shares with them.

import { read } from './api.js';
import { byId, el, show, table } from './dom.js';
import { count, duration, latency } from './format.js';

function linkOf({ paused, connected, link_error: why }) {
  if (paused) return 'paused';
  return connected ? 'connected' : why || 'not connected';
}

function siteRow(site) {
  const recovery = Number(site.recovery_point_ms);
  return [
    site.name,
    site.state,
    linkOf(site),
    site.connected ? latency(Number(site.round_trip_us) / 1e6) : '–',
    duration(Number(site.lag_ms) / 1000),
    recovery > 0 ? new Date(recovery).toLocaleString('en-GB') : '–',
    count(Number(site.journal_entries)),
    count(Number(site.marked_segments)),
  ];
}

function sharedRow({ name, writers, home, next_home: next, loading }) {
  return [name, writers, next ? `${home}, moving to ${next}` : home, loading ? 'loading' : 'complete'];
}

function sitesView({ site: self, sites, buckets }) {
  const others = sites.filter((site) => !site.is_self && site.state !== 'removed');
  const numbers = ['Round trip', 'Lag', 'Recovery point', 'Journal entries', 'Marked segments'];
  const columns = [['Site'], ['State'], ['Link'], ...numbers.map((title) => [title, 'number'])];
  const shares = [['Shared bucket'], ['Writers'], ['Home'], ['Copy here']];
  return [
    el('p', { class: 'soft' }, `This is site ${self}. The numbers are those of this node alone.`),
    others.length > 0 && table('Other sites', columns, others.map(siteRow)),
    buckets.length > 0 && table('Shared buckets', shares, buckets.map(sharedRow)),
  ];
}

// Shows the panel of the sites, or hides it if this cluster is not set up as a site for replication between clusters.
export async function showSites() {
  try {
    const report = await read('/api/v1/sites');
    byId('sites-panel').hidden = !report.site;
    show(byId('sites'), report.site && sitesView(report));
  } catch (error) {
    show(byId('sites'), el('p', { class: 'soft' }, error.message));
  }
}
