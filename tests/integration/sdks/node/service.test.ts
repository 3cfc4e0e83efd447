// The close, the hook, the logger, the token provider, codecs and buckets, where they are particular to Node.js.
import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { once } from "node:events";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { ConflictError, createClient, DELETE, type Hook, json, KEEP } from "henge-client";
import { ENDPOINTS, fresh, LONG_MS, open, proxied, until } from "./fixture.js";

test("close lets a batch end and a holder release, and refuses the next page", async (t) => {
  const client = await open(t), other = await open(t), prefix = `{${fresh()}}`;
  const keys = Array.from({ length: 1001 }, (_, i) => `${prefix}${i}`);
  await client.putMany(keys.map((key) => [key, "1"]));
  const items = client.range(prefix), lock = await client.lock(prefix, { bucket: "linearizable" });
  await items.next();
  const batch = client.deleteMany(keys), closed = client.close({ timeoutMs: LONG_MS });
  await assert.rejects(client.get(prefix), { name: "NotAppliedError", code: "CANCELLED" });
  assert(lock.held);
  await lock.release();
  await assert.rejects(async () => { for await (const item of items) assert(item.value); }, { code: "CANCELLED" });
  await Promise.all([batch, closed]);
  assert.deepEqual((await other.rangePage(prefix)).items, []);
});

test("close ends a blocked command at once, and that takes no item", async (t) => {
  const client = await open(t, { bucket: "typed" }), other = await open(t, { bucket: "typed" }), key = fresh();
  const popped = assert.rejects(client.execute(["BLPOP", key, 0]), { name: "NotAppliedError", code: "CANCELLED" });
  await Promise.all([client.close({ timeoutMs: LONG_MS }), popped]);
  await other.execute(["RPUSH", key, "item"]);
  assert.equal(await other.execute(["LLEN", key]), 1n);
});

test("close lets a burst of commands end, with few orders to end their waits", async (t) => {
  const [client, proxy] = await proxied(t, { bucket: "typed", failoverTimeoutMs: LONG_MS }), calls = 3000;
  const burst = (): Promise<unknown[]> => {
    const key = fresh();
    proxy.bytesFromClients = 0;
    return Promise.all(Array.from({ length: calls }, () => client.execute(["INCR", key])));
  };
  await burst();
  const usualBytes = proxy.bytesFromClients;
  const [sums] = await Promise.all([burst(), client.close({ timeoutMs: Infinity })]);
  assert.equal(new Set(sums).size, calls);
  assert(proxy.bytesFromClients < 2 * usualBytes);
});

test("close ends more blocked commands than a connection takes at once", async (t) => {
  const client = await open(t, { bucket: "typed" }), key = fresh();
  const pops = Array.from({ length: 1000 }, () =>
    assert.rejects(client.execute(["BLPOP", key, 0]), { name: "NotAppliedError", code: "CANCELLED" }));
  await Promise.all([client.close({ timeoutMs: LONG_MS }), ...pops]);
});

test("a bound close serves as a callback", async (t) => {
  const client = await open(t), close = client.close.bind(client);
  assert.equal(close.length, 0);
  await Promise.resolve("SIGTERM").then(close);
  await assert.rejects(client.get("k"), { code: "CANCELLED" });
});

test("a burst of tries for locks waits for its turn, and takes them all", async (t) => {
  const client = await open(t, { bucket: "linearizable" }), keys = Array.from({ length: 2000 }, fresh);
  await Promise.all(keys.map(async (key) => (await client.lock(key, { waitMs: 0, ttlMs: LONG_MS })).release()));
  assert((await client.getMany(keys)).every((read) => read.value === undefined));
});

test("a lock that is granted after its caller has got an error is given up", async (t) => {
  const [client, proxy] = await proxied(t, { bucket: "linearizable", failoverTimeoutMs: LONG_MS }), key = fresh();
  const other = await open(t, { bucket: "linearizable" }), ttlMs = 20 * LONG_MS;
  const thaw = proxy.freezePresent();
  await assert.rejects(client.lock(key, { waitMs: 0, ttlMs, timeoutMs: 100 }), { name: "NotAppliedError" });
  thaw();
  await client.get(key);
  assert((await other.lock(key, { waitMs: LONG_MS })).held);
});

test("a second close cuts the wait for an update short, and its write is then not made", async (t) => {
  const client = await open(t), key = fresh(), gate = new EventTarget(), reached = once(gate, "reached");
  const updating = client.update(key, async () => {
    gate.dispatchEvent(new Event("reached"));
    await once(gate, "open");
    return "late";
  });
  await reached;
  await Promise.all([client.close({ timeoutMs: 10 * LONG_MS }), client.close({ timeoutMs: 0 })]);
  gate.dispatchEvent(new Event("open"));
  await assert.rejects(updating, { name: "NotAppliedError", code: "CANCELLED" });
});

test("a command that reads leaves a silent connection, and one that writes keeps its answer there", async (t) => {
  const [client, proxy] = await proxied(t, { bucket: "typed", failoverTimeoutMs: 100 }), key = fresh();
  const thaw = proxy.freezePresent(), written = client.execute(["INCR", key]);
  assert.equal(await client.execute(["GET", key]), null);
  thaw();
  assert.equal(await written, 1n);
  await until("the end of the old connection", () => proxy.sockets.size === 2);
  assert.equal((await client.get(key)).text, "1");
});

test("the hook runs in the caller's context, and the call in the hook's", async (t) => {
  const context = new AsyncLocalStorage<string>();
  const client = await open(t, { hook: ({ operation }, next) =>
    context.run(`${String(context.getStore())} > ${operation}`, next) }), key = fresh();
  await context.run("request", () => client.update(key, () => context.getStore() ?? ""));
  assert.equal((await client.get(key)).text, "request > update");
});

test("a hook can't repeat a call, hide its error or skip it in silence", async (t) => {
  const key = fresh(), hooked = (hook: Hook) => open(t, { bucket: "linearizable", hook });
  const twice = await hooked((_, next) => next().then(next)), hiding = await hooked((_, next) => next().catch(String));
  assert.deepEqual([await twice.increment(key), await hiding.increment(key)], [1n, 2n]);
  await assert.rejects(hiding.putIf(key, "v", { version: 0n }), { code: "ABORTED" });
  await assert.rejects((await hooked(() => Promise.resolve())).get(key), /has not called next/);
  await assert.rejects((await hooked(() => { throw new RangeError("mine"); })).get(key), RangeError);
});

test("a logger that throws doesn't keep the client from connecting again", async (t) => {
  const levels: string[] = [], failing = (level: string) => (): never => {
    levels.push(level);
    throw new Error("mine");
  };
  const [client, proxy] = await proxied(t,
    { logger: { info: failing("info"), warn: failing("warn") }, failoverTimeoutMs: LONG_MS });
  proxy.setBroken(true);
  await until("the warning", () => levels.length > 0);
  proxy.setBroken(false);
  await client.get(fresh());
  assert.deepEqual(levels, ["warn", "info"]);
});

test("a token provider that fails or hangs is named, and is asked again", async (t) => {
  let provide: () => Promise<string> = () => Promise.reject(new Error("the vault is sealed"));
  const client = createClient(ENDPOINTS, { tokenProvider: () => provide(), connectTimeoutMs: 500 });
  t.after(() => client.close());
  const isNamed = (words: string) => (): Promise<boolean> =>
    client.get("k", { timeoutMs: 100 }).then(() => false, (error: unknown) => String(error).includes(words));
  await until("its error", isNamed("the vault is sealed"));
  provide = () => new Promise(() => undefined);
  await until("its timeout", isNamed("tokenProvider has not answered"));
  provide = () => setImmediate("token\n");
  await client.put(fresh(), "v", { timeoutMs: LONG_MS });
});

test("the first writes of a new client replace values, and may reuse their buffers", async (t) => {
  const other = await open(t, { quorum: 3 }), key = fresh(), value = Buffer.from("new");
  await other.put(key, "old");
  const client = createClient(ENDPOINTS, { quorum: 3, timeoutMs: LONG_MS }), written = client.put(key, value);
  t.after(() => client.close());
  value.fill(0);
  await written;
  assert.deepEqual([(await other.get(key)).text, client.clusterId], ["new", other.clusterId]);
});

test("a codec serves siblings, null, KEEP and DELETE, and its errors change nothing", async (t) => {
  const client = await open(t, { quorum: 3 }), key = fresh(), numbers = client.typed(json<number | null>());
  for (const number of [1, 2]) await numbers.put(key, number, { blind: true });
  const both = await numbers.get(key);
  assert.throws(() => both.value, ConflictError);
  await numbers.put(key, null, { context: both.context });
  assert.equal((await numbers.update(key, () => KEEP)).written, false);
  const cause = new RangeError("mine"), refusal = { name: "NotAppliedError", code: "INVALID_ARGUMENT" };
  await assert.rejects(client.typed(json(() => { throw cause; })).update(key, () => DELETE), { ...refusal, cause });
  for (const value of [undefined, 1n]) await assert.rejects(client.typed(json()).put(key, value), refusal);
  assert.equal((await numbers.get(key)).value, null);
  await numbers.update(key, () => DELETE);
  assert.equal((await numbers.get(key)).value, undefined);
});

test("a new bucket has its settings, and existOk accepts only the same kind", async (t) => {
  const [client, unaware] = [await open(t), await open(t)], name = fresh();
  await client.createBucket(name, { conflict: "lww", ttlMs: 600_000 });
  await client.put("k", "v", { bucket: name });
  assert.equal(Math.ceil(((await client.get("k", { bucket: name })).ttlMs ?? 0) / 600_000), 1);
  await unaware.createBucket(name, { conflict: "lww", existOk: true });
  await assert.rejects(client.createBucket(name, { existOk: true }), { code: "ALREADY_EXISTS", message: /lww/ });
  await assert.rejects(client.leader("k", { bucket: name }), /linearizable/);
});
