// The calls on keys, their batches and pages, and wrong arguments.
import assert from "node:assert/strict";
import { test } from "node:test";
import { BatchError, CommandError, ConditionFailedError, ConflictError, connect, DELETE, KEEP } from "henge-client";
import { all, ENDPOINTS, fresh, open, until } from "./fixture.js";

const joined = (values: Buffer[]): string => values.map(String).sort().join("");
const keysOf = (items: { key: Buffer }[]): string[] => items.map((item) => item.key.toString());

test("values keep their bytes, from none to the most", async (t) => {
  const client = await open(t), key = new Uint8Array([0, 255, ...Buffer.from(fresh())]).subarray(1);
  assert.equal((await client.get(key)).value, undefined);
  for (const value of [Buffer.alloc(0), Buffer.from([0, 255]), Buffer.alloc(1 << 20, 7)]) {
    await client.put(key, value);
    assert.deepEqual((await client.get(key)).value, value);
  }
  await client.delete(key);
  assert.deepEqual((await client.get(key)).values, []);
});

test("siblings are never dropped in silence, and a resolver merges them", async (t) => {
  const client = await open(t, { quorum: 3 }), key = fresh();
  for (const value of "ab") await client.put(key, value, { blind: true });
  const both = await client.get(key), merged = await client.get(key, { resolver: joined });
  assert.throws(() => both.value, ConflictError);
  assert.equal(merged.text, "ab");
  assert.deepEqual([both.facts.needed, (await client.get(key, { quorum: 1 })).facts.needed], [3, 1]);
  await client.update(key, ({ text = "" }) => Promise.resolve(`${text}c`), { resolver: joined });
  assert.equal((await client.get(key)).text, "abc");
});

test("an update keeps, deletes or passes on its function's error, and concurrent ones all count", async (t) => {
  const client = await open(t, { bucket: "linearizable" }), key = fresh();
  await Promise.all(Array.from({ length: 8 }, () => client.update(key, ({ text = "" }) => `${text}+`)));
  assert.equal((await client.update(key, () => KEEP)).written, false);
  await assert.rejects(client.update(key, () => { throw new RangeError("mine"); }), RangeError);
  assert.equal((await client.get(key)).text, "++++++++");
  await client.update(key, () => DELETE);
  assert.equal((await client.get(key)).value, undefined);
});

test("a TTL outlasts an update, and touch and persist change it", async (t) => {
  const client = await open(t, { quorum: 3 }), key = fresh(), hour = 3_600_000;
  const hoursLeft = async (): Promise<number> => Math.round(((await client.get(key)).ttlMs ?? Infinity) / hour);
  await client.put(key, "a", { ttlMs: hour });
  await client.update(key, () => "b");
  assert.equal(await hoursLeft(), 1);
  await client.touch(key, { ttlMs: 2000 * hour });
  assert.equal(await hoursLeft(), 2000);
  await client.persist(key);
  assert.equal(await hoursLeft(), Infinity);
  await client.put(key, "c", { ttlMs: 200 });
  await until("the expiry", async () => (await client.get(key)).value === undefined);
  await assert.rejects(client.persist(key), { name: "NotAppliedError", code: "NOT_FOUND" });
});

test("a failed compare-and-set shows the key, and counters have 64 bits", async (t) => {
  const client = await open(t, { bucket: "linearizable" }), key = fresh();
  const { version } = await client.putIf(key, "a", { version: 0n });
  await assert.rejects(client.putIf(key, "b", { equals: "x" }), { code: "ABORTED", value: Buffer.from("a"), version });
  await client.putIf(key, "b", { version });
  await assert.rejects(client.deleteIf(key, { version }), ConditionFailedError);
  await client.deleteIf(key, { equals: "b" });
  assert.equal(await client.increment(key, 2n ** 63n - 1n), 2n ** 63n - 1n);
  assert.equal(await client.increment(key, -(2n ** 63n)), -1n);
  assert.equal(await client.increment(key), 0n);
});

test("batches keep their order, and scans and ranges go through several pages", async (t) => {
  const client = await open(t), prefix = `{${fresh()}}`;
  const keys = Array.from({ length: 1200 }, (_, i) => `${prefix}${String(i).padStart(4, "0")}`);
  await client.putMany(keys.map((key) => [key, key.padEnd(4000)]));
  assert.deepEqual((await client.getMany(keys)).map((read) => read.text?.trim()), keys);
  const scanned = await all(client.scan({ prefix })), last = scanned[scanned.length - 1];
  assert.deepEqual(keysOf(scanned).sort(), keys);
  const again = keysOf(await all(client.scan({ prefix, cursor: last.cursor })));
  assert(again.length < keys.length && again.includes(last.key.toString()));
  const parts = await Promise.all([0, 1].map((part) => all(client.scan({ prefix, part, parts: 2 }))));
  assert.deepEqual(keysOf(parts.flat()).sort(), keys);
  assert.deepEqual(keysOf(await all(client.range(prefix, { limit: 1100 }))), keys.slice(0, 1100));
  assert.deepEqual(keysOf(await all(client.range(prefix, { start: keys[3], end: keys[5], reverse: true }))),
    [keys[4], keys[3]]);
  await client.deleteMany(keys.slice(1));
  assert.deepEqual(keysOf(await all(client.range(prefix))), [keys[0]]);
});

test("a command may have nearly 10 MiB, with the lengths of its words", async (t) => {
  const client = await open(t, { bucket: "typed" }), key = `{${fresh()}}`, half = Buffer.alloc((5 << 20) - 200);
  assert.equal(await client.execute(["MSET", `${key}a`, half, `${key}b`, half]), "OK");
  // Each of these words takes three bytes more than its own.
  const words = new Array<Buffer>((10 << 20) / 128 - 10).fill(Buffer.alloc(128));
  await assert.rejects(client.execute(["SADD", key, ...words]), { code: "INVALID_ARGUMENT", message: /10 MiB/ });
  await client.execute(["DEL", `${key}a`, `${key}b`]);
});

test("a scan tells of a string that is too long", async (t) => {
  const client = await open(t, { bucket: "typed" }), key = fresh();
  await client.execute(["SETRANGE", key, 4 << 20, "x"]);
  const [item] = await all(client.scan({ prefix: key }));
  assert(item.membersOmitted);
  assert.throws(() => item.text, /GETRANGE/);
});

test("a failed batch tells the end of each key", async (t) => {
  const client = await open(t, { bucket: "typed" }), [text, hash] = [fresh(), fresh()];
  assert.equal(await client.execute(["SET", text, 1]), "OK");
  assert.equal(await client.execute(["HSET", hash, "name", "value"]), 1n);
  assert.deepEqual(await client.execute(["HMGET", hash, "name", "other"]), [Buffer.from("value"), null]);
  await assert.rejects(client.execute(["INCR", hash]), CommandError);
  const error: unknown = await client.getMany([text, hash]).catch((reason: unknown) => reason);
  assert(error instanceof BatchError);
  assert.deepEqual(error.results.map((result) => result.status), ["fulfilled", "rejected"]);
});

test("wrong arguments reject with a message that names them", async (t) => {
  const client = await open(t), wrong = (value: unknown) => value as never;
  const calls: [Promise<unknown>, RegExp][] = [
    [client.get(""), /key has 0 bytes/],
    [client.get(wrong(7)), /key is of type number/],
    [client.get("k", { quorum: 0 }), /quorum/],
    [client.get("k", { timeoutMs: NaN }), /timeoutMs/],
    [client.get("k", { bucket: "a b" }), /can't name a bucket/],
    [client.get("k", { signal: wrong({}) }), /signal/],
    [client.put("k", Buffer.alloc((1 << 20) + 1)), /value has 1048577 bytes/],
    [client.put("k", "v", wrong({ ttl: 60 })), /no option "ttl".*ttlMs/],
    [client.put("k", "v", { ttlMs: -1 }), /ttlMs/],
    [client.putIf("k", "v", wrong({})), /one of context/],
    [client.putIf("k", "v", { context: Buffer.alloc(0) }), /covers no value/],
    [client.increment("k", 0.5), /increment/],
    [client.update(fresh(), () => wrong(undefined)), /result of an update/],
    [client.getMany("keys"), /no list/],
    [client.execute([]), /empty/],
    [all(client.scan({ part: 2, parts: 2 })), /part is/],
    [all(client.range("no tag")), /hash tag/],
    [connect(""), /host:port/],
    [connect(ENDPOINTS, { inFlightMax: 0 }), /inFlightMax/],
    [connect(ENDPOINTS, { token: "two words" }), /token/],
    [connect(ENDPOINTS, { tls: { caFile: fresh() } }), /can't read a certificate/],
    [connect(ENDPOINTS, { tlsPem: { ca: "ca.crt" } }), /tlsPem.ca doesn't hold a certificate/],
    [connect(ENDPOINTS, { token: "one", tokenProvider: () => "two" }), /only one of/],
    [connect(ENDPOINTS, { logger: wrong({ info: String }) }), /logger.warn/],
    [connect(ENDPOINTS, { hook: wrong("hook") }), /hook/],
    [client.createBucket("b", wrong({ type: "typed" })), /no option "type"/],
    [client.createBucket("b", { kind: wrong("other") }), /other/],
    [client.close({ timeoutMs: -1 }), /timeoutMs/],
  ];
  await Promise.all(calls.map(([call, message]) => assert.rejects(call, { code: "INVALID_ARGUMENT", message })));
});

test("an old context spares a newer value of a typed bucket", async (t) => {
  const client = await open(t, { bucket: "typed" }), key = fresh();
  await client.put(key, "old");
  const { context } = await client.get(key);
  const receipt = await client.put(key, "newer", { context });
  await assert.rejects(client.put(key, "late", { context }), ConditionFailedError);
  await assert.rejects(client.delete(key, { context }), ConditionFailedError);
  assert.equal((await client.get(key)).text, "newer");
  await client.delete(key, { context: receipt.context });
  assert.equal((await client.get(key)).text, undefined);
});

test("a buffer may be reused while its put is under way", async (t) => {
  const client = await open(t), keys = [fresh(), fresh(), fresh()], buffer = Buffer.alloc(1);
  await Promise.all(keys.map((key, place) => client.put(key, buffer.fill(String(place)))));
  assert.deepEqual((await client.getMany(keys)).map((read) => read.text), ["0", "1", "2"]);
});
