// Transactions, batches of one instant, and the calls on ranges, as far as their form is this SDK's own.
import assert from "node:assert/strict";
import { test } from "node:test";
import { inspect } from "node:util";
import { ConditionFailedError, HengeError, type TransactItem } from "henge-client";
import { all, fresh, open, proxied, until } from "./fixture.js";

const wrong = (value: unknown) => value as never;

async function failureOf(call: Promise<unknown>): Promise<HengeError> {
  const error: unknown = await call.catch((reason: unknown) => reason);
  assert(error instanceof HengeError);
  return error;
}

test("a transaction copies its items, has 64 bits, and names the item that fails", async (t) => {
  const client = await open(t, { bucket: "typed" }), [text, count] = [fresh(), fresh()], value = Buffer.from("a");
  const items: TransactItem[] = [{ op: "increment", key: count, by: 2n ** 61n },
    { op: "put", key: text, value, condition: { absent: true } }];
  const pending = client.transact(items);
  value.fill("b");
  const receipt = await pending;
  assert.deepEqual(receipt.items.map(({ number }) => number), [2n ** 61n, 0n]);
  const error = await failureOf(client.transact(items));
  assert(error instanceof ConditionFailedError);
  assert.equal(error.failedItem, 1);
  await client.transact(new Set<TransactItem>([{ op: "increment", key: count },
    { op: "check", key: text, condition: { context: receipt.items[1].context } }]));
  assert.deepEqual((await client.getMany([text, count])).map((read) => [read.text, read.facts.snapshot]),
    [["a", true], [String(2n ** 61n + 1n), true]]);
});

test("no TTL and no condition of a transaction is dropped in silence", async (t) => {
  const client = await open(t, { bucket: "typed" }), key = fresh();
  const first: TransactItem = { op: "put", key, value: "v" };
  const items: [unknown, RegExp][] = [
    [null, /no known op/],
    [{ op: "set", key: "k" }, /no known op/],
    [{ op: "put", key: "k" }, /value is of type undefined/],
    [{ op: "put", key: "", value: "v" }, /key has 0 bytes/],
    [{ op: "put", key: "k", value: "v", ifAbsent: true }, /no option "ifAbsent"/],
    [{ op: "delete", key: "k", ttlMs: 1 }, /no option "ttlMs"/],
    [{ op: "increment", key: "k", by: 0.5 }, /increment/],
    [{ op: "check", key: "k", condition: null }, /no known condition/],
    [{ op: "check", key: "k", condition: { absent: false } }, /no known condition/],
    [{ op: "check", key: "k", condition: { version: 0n } }, /no known condition/],
    [{ op: "check", key: "k", condition: { context: undefined } }, /context is of type undefined/],
    [{ op: "delete", key: "k", condition: { context: Buffer.alloc(0) } }, /context/],
  ];
  for (const [item, message] of items) {
    await assert.rejects(client.transact([first, wrong(item)]), { code: "INVALID_ARGUMENT", failedItem: 1, message });
  }
  await assert.rejects(client.transact([first], wrong({ ttlMs: 1 })), /no option "ttlMs"/);
  await assert.rejects(client.transact(new Array<TransactItem>(2 << 20).fill({ op: "delete", key: "k" })), /1 to 100/);
  assert.equal((await client.get(key)).value, undefined);
});

test("a range shows the types of keys, and a mere key doesn't look absent", async (t) => {
  const client = await open(t, { bucket: "typed" }), prefix = `{${fresh()}}`;
  await client.execute(["HSET", `${prefix}a`, "name", "value"]);
  await client.execute(["SADD", `${prefix}b`, "member"]);
  await client.put(`${prefix}c`, "text");
  assert.deepEqual((await all(client.range(prefix))).map((item) =>
    [item.type, item.fields.length, item.membersOmitted, item.text, item.isKeyOnly]),
  [["hash", 1, false, undefined, false], ["set", 0, true, undefined, false], ["string", 0, false, "text", false]]);
  const keys = await all(client.range(prefix, { keysOnly: true }));
  assert.deepEqual(keys.map(({ key }) => key.toString().slice(-1)), ["a", "b", "c"]);
  for (const item of keys) {
    for (const field of ["value", "values", "text"] as const) assert.throws(() => item[field], /without keysOnly/);
    assert.match(inspect(item), /isKeyOnly: true/);
  }
});

test("a loop over a range refuses the options that it would ignore", async (t) => {
  const client = await open(t), prefix = `{${fresh()}}`;
  await client.put(prefix, "v");
  await assert.rejects(client.deleteRange(prefix, wrong({ limit: 1 })), /no option "limit"/);
  await assert.rejects(client.deleteRange(prefix, { sites: 1 }), /sites: 0/);
  for (const call of [() => client.deleteRange(prefix, { end: "" }),
    () => client.countRange(prefix, { end: new Uint8Array() })]) {
    await assert.rejects(call, { name: "NotAppliedError", code: "INVALID_ARGUMENT", message: /the end is empty/ });
  }
  assert.equal(await client.countRange(prefix, { sites: 1 }), 1);
});

test("an abort ends the delete of a range, whose error leads on", async (t) => {
  const [client, proxy] = await proxied(t), direct = await open(t), prefix = `{${fresh()}}`;
  await direct.putMany([[`${prefix}a`, ""], [`${prefix}b`, ""]], { quorum: 3 });
  const controller = new AbortController(), before = proxy.bytesFromClients;
  proxy.isStalled = true;
  const failure = failureOf(client.deleteRange(prefix, { signal: controller.signal }));
  await until("the request", () => proxy.bytesFromClients > before + prefix.length);
  controller.abort();
  const { name, code, progress } = await failure;
  assert.deepEqual([name, code, progress?.count], ["OutcomeUnknownError", "CANCELLED", 0]);
  assert.equal(await direct.deleteRange(prefix, { cursor: progress?.cursor }), 2);
});

test("the delete of a range doesn't end while a node may still begin its lost step", async (t) => {
  const timeoutMs = 600, [client, proxy] = await proxied(t, { failoverTimeoutMs: 60_000 }), prefix = `{${fresh()}}`;
  const begun = performance.now(), before = proxy.bytesFromClients;
  proxy.isStalled = true;
  const failure = failureOf(client.deleteRange(prefix, { timeoutMs }));
  await until("the request", () => proxy.bytesFromClients > before + prefix.length);
  proxy.setBroken(true);
  assert.equal((await failure).name, "OutcomeUnknownError");
  assert(performance.now() - begun >= timeoutMs);
});
