// The calls of the caller's protocol. Each returns its result, or undefined if it has none.
import { setTimeout } from "node:timers/promises";
import { type BucketOptions, type Client, HengeError, json, KEEP, type Lock, type Page,
  type Receipt } from "henge-client";
import { expanded, loopOverRange, rangeItems, readMany, transact } from "./caller-transactions.js";

const HOUR_MS = 3_600_000;

interface Items { items: number[] }
interface Watched { state: Record<string, string>; changes: number; ended: string | null }

/** One line of input. `client` has the line's bucket and timeout as its defaults. */
export interface Order { client: Client; bucket: string; word: string; parts: string[]; timeoutMs: number }

export const last: { receipt?: Receipt } = {};
const locks = new Map<string, Lock>(), watches = new Map<string, Watched>();

const union = (lists: (Buffer | string)[]): string =>
  [...new Set(lists.flatMap((list) => list.toString().split(",")))].join(",");
const merged = (all: Items[]): Items =>
  ({ items: [...new Set(all.flatMap(({ items }) => items))].sort((a, b) => a - b) });
const hex = (text = ""): Buffer => Buffer.from(text, "hex");
const pageOf = ({ items, cursor, done }: Page): unknown =>
  ({ keys: items.map(({ key }) => key.toString()), cursor: cursor.toString("hex"), done });

function known<T>(map: Map<string, T>, name: string): T {
  const found = map.get(name);
  if (!found) throw new Error(`no earlier line has named ${name}`);
  return found;
}

async function keysOf(items: AsyncIterable<{ key: Buffer }>): Promise<string[]> {
  const keys = [];
  for await (const { key } of items) keys.push(key.toString());
  return keys;
}

function bytesIn(result: unknown): number {
  if (Array.isArray(result)) return result.reduce((sum: number, element) => sum + bytesIn(element), 0);
  return typeof result === "string" || Buffer.isBuffer(result) ? Buffer.byteLength(result) : 0;
}

async function written(write: Promise<Receipt>): Promise<void> {
  last.receipt = await write;
}

async function ended(call: Promise<unknown>): Promise<void> {
  await call;
}

function watch({ client, parts: [prefix, pauseMs] }: Order): Promise<number> {
  const watched: Watched = { state: {}, changes: 0, ended: null };
  watches.set(prefix, watched);
  return new Promise((resolve, reject) => {
    const onSynced = (): void => { resolve(Object.keys(watched.state).length); };
    const read = async (): Promise<void> => {
      for await (const { key, values } of client.watch(prefix, { prefix: true, onSynced })) {
        if (values.length > 0) watched.state[key.toString()] = values[0].toString();
        else Reflect.deleteProperty(watched.state, key.toString());
        watched.changes++;
        if (Number(pauseMs) > 0) await setTimeout(Number(pauseMs));
      }
    };
    read().catch((error: unknown) => {
      if (!(error instanceof HengeError)) throw error;
      watched.ended = error.code;
      reject(error);
    });
  });
}

const CALLS: Partial<Record<string, (order: Order) => unknown>> = {
  "get": async ({ client, word }) => (await client.get(word)).values.map(String),
  "put": ({ client, word }) => written(client.put(word, "2")),
  "blind-put": ({ client, word }) => written(client.put(word, "2", { blind: true })),
  "delete": ({ client, word }) => written(client.delete(word)),
  "increment": ({ client, word }) => ended(client.increment(word)),
  "put-if-absent": ({ client, word }) => written(client.putIf(word, "2", { version: 0n })),
  "put-if-unchanged": async ({ client, word }) =>
    written(client.putIf(word, "2", { context: (await client.get(word)).context })),
  "put-twice": async ({ client, word }) =>
    written(client.put(word, "3", { context: (await client.put(word, "2", { blind: true })).context })),
  "append": ({ client, word }) => written(client.update(word, ({ text = "" }) => `${text}+`)),
  "append-to-1": ({ client, word }) => written(client.update(word, ({ text }) => text === "1" ? "1+" : KEEP)),
  "add": ({ client, parts: [cart, item] }) =>
    written(client.update(cart, ({ values }) => union([...values, item]), { resolver: union })),
  "write": ({ client, parts: [key, value = ""] }) => written(client.put(key, value)),
  "write-over": ({ client, parts: [key, value, context] }) =>
    written(client.put(key, value, { context: hex(context) })),
  "write-if": ({ client, parts: [key, value, context] }) =>
    written(client.putIf(key, value, { context: hex(context) })),
  "write-absent": ({ client, parts: [key, value] }) => written(client.putIfAbsent(key, value)),
  "delete-over": ({ client, parts: [key, , context] }) => written(client.delete(key, { context: hex(context) })),
  "touch": ({ client, parts: [key] }) => written(client.touch(key, { ttlMs: HOUR_MS })),
  "persist": ({ client, parts: [key] }) => written(client.persist(key)),
  "put-many": ({ client, parts }) => ended(client.putMany(parts.map((key) => [key, "2"]))),
  "get-many": async ({ client, parts }) => (await client.getMany(parts)).map(({ values }) => values.map(String)),
  "delete-many": ({ client, parts }) => ended(client.deleteMany(parts)),
  "read-many": ({ client, parts }) => readMany(client, parts),
  "transact": ({ client, word, parts }) => transact(client, word === "-" ? [] : parts),
  "range-items": ({ client, parts: [prefix, keysOnly] }) => rangeItems(client, prefix, keysOnly === "1"),
  "count-range": ({ client, parts }) => loopOverRange(client, "countRange", parts),
  "delete-range": ({ client, parts }) => loopOverRange(client, "deleteRange", parts),
  "range": ({ client, word }) => keysOf(client.range(word)),
  "scan": ({ client, word }) => keysOf(client.scan({ prefix: word })),
  "range-page": async ({ client, parts: [prefix, cursor, limit] }) =>
    pageOf(await client.rangePage(prefix, { cursor: hex(cursor), limit: Number(limit) })),
  "scan-page": async ({ client, parts: [prefix, cursor] }) =>
    pageOf(await client.scanPage({ prefix, cursor: hex(cursor) })),
  "command": async ({ client, parts }) => bytesIn(await client.execute(parts.map(expanded))),
  "lock": async ({ client, parts: [key, ttlMs, value], timeoutMs }) => {
    locks.set(key, await client.lock(key, { ttlMs: Number(ttlMs), waitMs: timeoutMs, value }));
  },
  "campaign": async ({ client, parts: [key, ttlMs, value], timeoutMs }) => {
    locks.set(key, await client.campaign(key, value, { ttlMs: Number(ttlMs), waitMs: timeoutMs }));
  },
  "held": ({ word }) => known(locks, word).held,
  "unlock": ({ word }) => known(locks, word).release(),
  "leader": async ({ client, word }) => (await client.leader(word))?.text,
  "watch": watch,
  "watched": ({ word }) => known(watches, word),
  "put-json": ({ client, parts: [key, item] }) =>
    written(client.typed(json<Items>()).put(key, { items: [Number(item)] })),
  "add-json": ({ client, parts: [key, item] }) => written(client.typed(json<Items>())
    .update(key, ({ values }) => merged([...values, { items: [Number(item)] }]), { resolver: merged })),
  "get-json": async ({ client, parts: [key] }) =>
    (await client.typed(json<Items>()).get(key, { resolver: merged })).value,
  "create-bucket": ({ client, word, bucket }) => client.createBucket(bucket, { kind: word as BucketOptions["kind"] }),
};

/** Makes the call of this name. Any other name is that of a Redis command. */
export async function call(client: Client, name: string, bucket: string, word: string, timeoutMs: number):
  Promise<unknown> {
  const view = client.with({ bucket: bucket === "-" ? undefined : bucket, timeoutMs });
  const make = CALLS[name] ?? (() => ended(view.execute([name, word])));
  return await make({ client: view, bucket, word, parts: word.split("="), timeoutMs });
}
