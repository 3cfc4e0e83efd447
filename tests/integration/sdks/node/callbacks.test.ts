// Functions of the program that are async, slow or faulty: hooks, codecs, loggers and token providers.
import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { type Client, createClient, DELETE, type Hook, json } from "henge-client";
import { ENDPOINTS, fresh, LONG_MS, open, proxied, until } from "./fixture.js";

const REFUSAL = { name: "NotAppliedError", code: "INVALID_ARGUMENT" };
const FOR_GOOD = { ttlMs: 20 * LONG_MS }; // A lock that is left behind outlasts the test.
const never = (): Promise<never> => new Promise(() => undefined);

test("a promise from a resolver or a codec, or as a value, is refused and changes nothing", async (t) => {
  const client = await open(t, { quorum: 3 }), key = fresh(), values = client.typed(json());
  const refusal = { ...REFUSAL, message: /is a promise/ };
  for (const number of [1, 2]) await values.put(key, number, { blind: true });
  for (const late of [() => Promise.resolve(3), () => Promise.reject(new Error("mine"))]) {
    await assert.rejects(values.update(key, () => 4, { resolver: late }), refusal);
    await assert.rejects(client.typed(json(late)).update(key, () => DELETE), refusal);
    await assert.rejects(client.typed({ encode: late as never, decode: String }).put(key, "v"), refusal);
    await assert.rejects(client.get(key, { resolver: late as never }), refusal);
    await assert.rejects(values.put(key, late()), refusal);
    await assert.rejects(values.put(key, { part: late() }), refusal);
  }
  for (const part of [NaN, Infinity, new Set([1]), new Map([[1, 2]])]) {
    await assert.rejects(values.put(key, [part]), REFUSAL);
  }
  assert.deepEqual((await values.get(key)).values.sort(), [1, 2]);
});

test("the caller may change its arguments while the hook delays the call", async (t) => {
  const hook: Hook = (_, next) => setImmediate().then(next);
  const client = await open(t, { bucket: "linearizable", hook }), tag = `{${fresh()}}`;
  const { version } = await client.put(`${tag}if`, "old"), condition = { version };
  const key = Buffer.from(`${tag}put`), value = Buffer.from("v"), object = ["v"], options = { ttlMs: 0 };
  const entries: [string, Buffer][] = [[`${tag}many`, value]], command = ["SET", tag, value], keys = [key];
  const writes = Promise.all([client.put(key, value, options), client.putIf(`${tag}if`, value, condition),
    client.typed(json()).put(`${tag}json`, object), client.putMany(entries), client.campaign(`${tag}lead`, value)]);
  const stored = client.execute(command, { bucket: "typed" }), read = client.getMany(keys);
  for (const buffer of [key, value]) buffer.fill(0);
  for (const list of [object, entries, command, keys]) list.length = 0;
  [condition.version, options.ttlMs] = [0n, -1];
  await Promise.all([writes, stored]);
  assert.deepEqual((await read).map((one) => one.key.toString()), [`${tag}put`]);
  const found = await client.getMany(["put", "if", "json", "many", "lead"].map((name) => tag + name));
  assert.deepEqual(found.map((one) => one.text), ["v", "v", '["v"]', "v", "v"]);
  assert.equal((await client.get(tag, { bucket: "typed" })).text, "v");
  await client.put(tag, "v", { bucket: "default" });
  const prefix = Buffer.from(tag), page = client.rangePage(prefix, { bucket: "default" });
  prefix.fill(0);
  assert.equal((await page).items.length, 1);
});

test("the hook sees a wrong argument, and can't make its call after its own end", async (t) => {
  const nexts: (() => Promise<unknown>)[] = [], key = fresh();
  const client = await open(t, { hook: (_, next) => Promise.resolve(nexts.push(next)) });
  await assert.rejects(client.put(key, "v"), /has not called next/);
  await assert.rejects(nexts[0](), /after its own end/);
  const told = await open(t, { hook: (_, next) => next().catch(() => { throw new Error("seen"); }) });
  await assert.rejects(told.typed(json()).put(key, 1n), /seen/);
  assert.equal((await told.get(key)).value, undefined);
});

test("a hook that fails leaves no lock and no wait behind", async (t) => {
  const hooked = (hook?: Hook): Promise<Client> => open(t, { bucket: "linearizable", hook });
  const other = await hooked(), key = fresh(), mine = new RangeError("mine");
  await assert.rejects((await hooked((_, next) => next().then(() => { throw mine; }))).lock(key, FOR_GOOD), mine);
  const held = await other.lock(key, { waitMs: 0 });

  let wait: Promise<unknown> = Promise.resolve();
  const impatient = await hooked(async (_, next) => {
    wait = next();
    await other.get(key);
    throw mine;
  });
  await assert.rejects(impatient.campaign(key, "v", FOR_GOOD), mine);
  await assert.rejects(wait, { code: "CANCELLED" });
  await held.release();

  const refusing = await hooked(({ operation }, next) => operation === "unlock" ? Promise.reject(mine) : next());
  await assert.rejects((await refusing.lock(key, { ...FOR_GOOD, waitMs: LONG_MS })).release(), mine);

  const hanging = await hooked(({ operation }, next) => operation === "unlock" ? never() : next());
  void (await hanging.lock(key, { ...FOR_GOOD, waitMs: 0 })).release();
  await hanging.close({ timeoutMs: 0 });
  assert((await other.lock(key, { waitMs: 0 })).held);
});

test("a logger may be async and fail, or close the client", async (t) => {
  const gate = new EventTarget(), closed = once(gate, "closed"), key = fresh();
  const warn: () => unknown = async () => {
    await client.close();
    gate.dispatchEvent(new Event("closed"));
    throw new Error("mine");
  };
  const client = await open(t, { bucket: "linearizable", logger: { info: String, warn } });
  const lock = await client.lock(key, FOR_GOOD);
  await assert.rejects(client.watch(key, { bucket: fresh() }).next(), { code: "NOT_FOUND" });
  await closed;
  assert(lock.signal.aborted);
  assert((await (await open(t)).lock(key, { bucket: "linearizable", waitMs: 0 })).held);
});

test("a client connects again with its last token while the provider hangs", async (t) => {
  let provide = (): Promise<string> => Promise.resolve("token");
  const [client, proxy] = await proxied(t, { tokenProvider: () => provide(), connectTimeoutMs: 20 * LONG_MS });
  provide = never;
  proxy.setBroken(true);
  proxy.setBroken(false);
  assert.equal((await client.get(fresh())).value, undefined);
});

test("a provider's failure is named although it is no Error", async (t) => {
  const sealed = { status: 503, message: "the vault is sealed" } as unknown as Error;
  const client = createClient(ENDPOINTS, { tokenProvider: () => Promise.reject(sealed) });
  t.after(() => client.close());
  await until("its message", () =>
    client.get("k", { timeoutMs: 100 }).then(() => false, (error: unknown) => String(error).includes(sealed.message)));
});
