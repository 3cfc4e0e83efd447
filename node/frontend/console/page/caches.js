// The caches, and the keys that clients use most.

import { read } from './api.js';
import { byId, el, show, table } from './dom.js';
import { bytes, count, escaped, fromBase64, percent } from './format.js';

const keyBytesShown = 120;

function cacheRow({ name, eviction, max_memory_bytes: bound }, reports) {
  const of = (metric) =>
    reports
      .flatMap((report) => report.figures)
      .filter((figure) => figure.name === `henge_cache_${metric}` && figure.labels.bucket === name)
      .map((figure) => Number(figure.value));
  const sum = (metric) => of(metric).reduce((all, one) => all + one, 0);
  const [hits, misses] = [sum('hits_total'), sum('misses_total')];
  const memory = `${bytes(Math.max(0, ...of('bytes')))} of ${bytes(Number(bound))}`;
  const counts = [Math.max(0, ...of('keys')), hits, misses].map(count);
  return [name, eviction, memory, ...counts, percent(hits, hits + misses), count(sum('evictions_total'))];
}

export function cachesView({ buckets, members }) {
  const reports = members.filter(({ report, silent }) => report && !silent).map((member) => member.report);
  const rows = buckets.filter(({ kind }) => kind === 'cache').map((cache) => cacheRow(cache, reports));
  const numbers = ['Fullest node', 'Its keys', 'Hits', 'Misses', 'Hit rate', 'Evicted copies'];
  return rows.length > 0 && table('Caches', [['Cache'], ['Eviction'], ...numbers.map((title) => [title, 'number'])], rows);
}

function hotRow({ bucket, key, per_second: rate }) {
  const name = fromBase64(key);
  const cut = name.length > keyBytesShown;
  return [el('code', {}, escaped(name.slice(0, keyBytesShown), cut), cut && '…'), bucket, count(rate)];
}

async function hotKeysView({ keys, keys_hidden: why }) {
  const note = (text) => el('p', { class: 'soft' }, text);
  const token = byId('token').value;
  if (keys === 'KEYS_HIDDEN') return note(why);
  if (keys === 'KEYS_WITH_TOKEN' && !token) return note('Enter a token below to see the keys that it may read.');
  try {
    const { hot_keys: hot } = await read('/api/v1/hot-keys', { token });
    if (hot.length === 0) return note('No key stands out.');
    return table('Hot keys', [['Key'], ['Bucket'], ['Uses a second', 'number']], hot.map(hotRow));
  } catch (error) {
    return note(error.message);
  }
}

export const showHotKeys = async (cluster) => show(byId('hot-keys'), await hotKeysView(cluster));
