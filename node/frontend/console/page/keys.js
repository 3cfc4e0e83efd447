// The key inspector: which replica holds which version of a key.

import { read } from './api.js';
import { byId, el, show, table } from './dom.js';
import { bytes, counted, duration, escaped, fromBase64, toBase64, unescaped } from './format.js';

// Maps each of Protobuf's KEYS_* values to [the form is shown, the form has a field for a token].
const access = { KEYS_SHOWN: [true, false], KEYS_WITH_TOKEN: [true, true] };

const ago = (ms, now) => {
  if (!(ms > 0)) return 'unknown';
  return ms <= now ? `${duration((now - ms) / 1000)} ago` : `in ${duration((ms - now) / 1000)}`;
};

const dotOf = (v) => [v.dot_store, v.dot_lifetime, v.dot_epoch, v.dot_counter].join('/');
// Returns a version's wall-clock time in milliseconds, which is the upper 48 bits of its HLC.
const writtenAt = (version) => Number(BigInt(version.hlc) >> 16n);

// Returns the distinct versions that the key's replicas hold, the newest first.
function versionsOf(holders) {
  const versions = new Map();
  for (const holder of holders) for (const version of holder.siblings) versions.set(dotOf(version), version);
  return [...versions]
    .map(([dot, version]) => ({ dot, version }))
    .sort((a, b) => writtenAt(b.version) - writtenAt(a.version));
}

function startView(base64, size) {
  const start = fromBase64(base64);
  const cut = start.length < size;
  return el('code', { class: 'value' }, escaped(start, cut), cut && '…');
}

function valueCell(version, values) {
  if (version.tombstone) return el('span', { class: 'soft' }, 'deleted');
  const size = Number(version.value_bytes);
  const start = startView(values.get(version.value_hash) ?? '', size);
  return el('span', {}, start, ' ', el('span', { class: 'soft' }, bytes(size)));
}

// For each type of collection, a function that returns what to show of an element, given its name and value. In a list
// the name is only a position, so it is left out. Streams have no entry, because their elements are encoded.
const MEMBER_VIEWS = {
  hash: (name, value) => [name, ' ', value],
  set: (name) => [name],
  zset: (name, score) => [name, ' ', score],
  list: (_, value) => [value],
};

function typedCell({ type, length, pages }, { starts, sizes }) {
  const paged = pages > 0 ? `, with ${counted(pages, 'page')}` : '';
  if (type === 'none') return el('span', { class: 'soft' }, 'deleted', paged && `${paged} to give up`);
  const parts = starts.map((start, i) => startView(start, Number(sizes[i])));
  const size = Number(length);
  if (type === 'string') return el('span', {}, parts[0], ' ', el('span', { class: 'soft' }, bytes(size)));
  const view = MEMBER_VIEWS[type];
  if (!view) return el('span', { class: 'soft' }, `a ${type}`, paged);
  const members = parts.flatMap((name, i) => (i % 2 === 0 ? [el('div', {}, ...view(name, parts[i + 1]))] : []));
  const shown = members.length < size ? `the first ${members.length} of ` : '';
  const count = counted(size, type === 'hash' ? 'field' : 'member');
  return el('div', {}, ...members, el('span', { class: 'soft' }, shown, count, paged && ` in its head${paged}`));
}

function holderCell(holder, has) {
  if (holder.code !== 0) return el('span', { class: 'mark none' }, 'no answer');
  return has(holder) ? el('span', { class: 'mark good' }, 'has it') : el('span', { class: 'mark warn' }, 'lacks it');
}

// Builds the table for a key with a Redis type. The individual versions of such a key mean nothing to the user, so each
// row shows one merged value, and which replicas hold it.
function typedTable(typed, holders, now) {
  const rows = typed.map((value) => {
    const has = (holder) => holder.found && holder.digest === value.digest;
    const first = holders.find(has);
    return [
      typedCell(first, value),
      first.type,
      Number(first.expires_at_ms) > 0 ? ago(Number(first.expires_at_ms), now) : 'never',
      ...holders.map((holder) => holderCell(holder, has)),
    ];
  });
  const columns = [['Value'], ['Type'], ['Expires'], ...holders.map(({ name }) => [name])];
  return table('Values and who holds them', columns, rows);
}

function verdictOf({ replicas, linearizable, typed }) {
  const answered = replicas.filter((replica) => replica.code === 0);
  const silent = replicas.length - answered.length;
  if (answered.length === 0) return ['bad', 'No replica answered.'];
  const equal = answered.every((one) => one.found === answered[0].found && one.digest === answered[0].digest);
  const repair = linearizable || typed ? 'anti-entropy' : 'a read';
  if (!equal) return ['warn', `The replicas differ: ${repair} repairs those that are behind.`];
  if (silent > 0) return ['warn', `The replicas that answered are equal; ${silent} did not answer.`];
  return ['good', answered[0].found ? 'All replicas hold the same record.' : 'No replica has a record of this key.'];
}

function resultView(key, { found, values, typed, cut }, names) {
  const now = Date.now();
  const starts = new Map(values.map((value) => [value.hash, value.start]));
  const holders = [...found.replicas, ...found.hints.map((hint) => ({ ...hint, name: `hint at ${hint.name}` }))];
  const versions = found.typed ? [] : versionsOf(holders);
  const live = versions.filter(({ version }) => !version.tombstone).length;
  const [level, verdict] = verdictOf(found);
  const columns = [['Version'], ['Written'], ['Expires'], ...holders.map(({ name }) => [name])];
  const rows = versions.map(({ dot, version }) => [
    valueCell(version, starts),
    `${ago(writtenAt(version), now)}${version.coordinator ? ` by ${version.coordinator}` : ''}`,
    Number(version.expires_at_ms) > 0 ? ago(Number(version.expires_at_ms), now) : 'never',
    ...holders.map((holder) => holderCell(holder, ({ siblings }) => siblings.some((one) => dotOf(one) === dot))),
  ]);
  return [
    el('h3', {}, el('code', {}, escaped(key))),
    el(
      'p',
      {},
      el('span', { class: `mark ${level}` }, verdict),
      live > 1 && ` ${counted(live, 'sibling')}: the next reader merges them.`,
    ),
    el(
      'p',
      { class: 'soft' },
      `Partition ${found.partition}, owned by ${found.owners.map(names).join(', ')}` +
        `${found.fallbacks.length > 0 ? `; ${found.fallbacks.slice(0, 3).map(names).join(', ')} would stand in` : ''}.`,
    ),
    versions.length > 0 && table('Versions and who holds them', columns, rows),
    typed.length > 0 && typedTable(typed, holders, now),
    cut && el('p', { class: 'soft' }, 'Some replicas have more than the hundred versions shown.'),
    found.reaping && el('p', { class: 'soft' }, `The record of a deleted key stays for now: ${found.reaping.text}`),
  ];
}

export class Keys {
  #names = (id) => `member ${id}`;
  #asked = 0; // The number of queries so far.

  constructor() {
    byId('keys-form').addEventListener('submit', (event) => {
      event.preventDefault();
      this.#look();
    });
  }

  // Shows the form if this user may inspect keys, and otherwise the reason why not.
  update({ members, keys, keys_hidden: why }) {
    this.#names = (id) => members.find((member) => member.member === id)?.name ?? `member ${id}`;
    const [form, token] = access[keys] ?? [false, false];
    byId('keys-form').hidden = !form;
    byId('token-label').hidden = !token;
    byId('keys-hidden').hidden = form;
    byId('keys-hidden').textContent = why;
  }

  async #look() {
    this.#asked += 1;
    const number = this.#asked;
    // An answer is dropped if a newer query has been sent meanwhile.
    const tell = (...children) => {
      if (number === this.#asked) show(byId('key-result'), ...children);
    };
    try {
      const key = unescaped(byId('key').value);
      const question = new URLSearchParams({ bucket: byId('bucket').value, key_base64: toBase64(key) });
      tell(el('p', { class: 'soft' }, 'Asking the replicas'));
      const answer = await read(`/api/v1/key?${question}`, { token: byId('token').value, patience: 10_000 });
      tell(resultView(key, answer, this.#names));
    } catch (error) {
      tell(el('p', { class: 'mark bad' }, error.message));
    }
  }
}
