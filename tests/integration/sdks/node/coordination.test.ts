// Locks and watches.
import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import { ConditionFailedError, type Entry, LockLostError } from "henge-client";
import { fresh, open, proxied } from "./fixture.js";

const LOCKS = { bucket: "linearizable" };

async function next(changes: AsyncGenerator<Entry, void>): Promise<[string, string | undefined]> {
  const { done, value } = await changes.next();
  assert(!done);
  return [value.key.toString(), value.text];
}

test("a lock is renewed beyond its TTL, and its next holder has a greater token", async (t) => {
  const client = await open(t, LOCKS), name = fresh();
  const first = await client.lock(name, { ttlMs: 1500, value: "ada" });
  await assert.rejects(client.lock(name, { waitMs: 0 }), ConditionFailedError);
  await assert.rejects(client.lock(name, { waitMs: 1800 }), ConditionFailedError);
  assert.deepEqual([first.held, (await client.get(name)).text], [true, "ada"]);
  const waiting = client.lock(name);
  await first.release();
  await first.release();
  assert.deepEqual([first.held, first.signal.aborted], [false, false]);
  {
    await using second = await waiting;
    assert(second.token > first.token);
  }
  assert.equal((await client.get(name)).value, undefined);
});

test("a waiter that is aborted leaves the queue", async (t) => {
  const client = await open(t, LOCKS), name = fresh(), lock = await client.lock(name);
  await assert.rejects(client.lock(name, { signal: AbortSignal.timeout(200) }),
    { name: "NotAppliedError", code: "CANCELLED" });
  await lock.release();
  assert((await client.lock(name, { waitMs: 0 })).held);
});

test("a holder that is cut off hears of the loss before another one has the lock", async (t) => {
  const [far, proxy] = await proxied(t, LOCKS), near = await open(t, LOCKS), name = fresh();
  const lock = await far.lock(name, { ttlMs: 1000 }), lost = once(lock.signal, "abort");
  proxy.setBroken(true);
  const successor = await near.lock(name);
  assert.deepEqual([lock.held, successor.token > lock.token], [false, true]);
  await lost;
  await assert.rejects(lock.release(), LockLostError);
  const closed = once(successor.signal, "abort");
  await near.close();
  await closed;
  assert.match(String(successor.signal.reason), /client is closed/);
});

test("after a reconnection a watch yields what it has missed, and nothing twice", async (t) => {
  const [far, proxy] = await proxied(t, LOCKS), near = await open(t, LOCKS), prefix = fresh();
  const [a, b, c] = ["a", "b", "c"].map((name) => prefix + name), stop = new AbortController();
  await near.putMany([[a, "1"], [b, "1"]]);
  const changes = far.watch(prefix, { prefix: true, signal: stop.signal });
  assert.deepEqual([await next(changes), await next(changes)].sort(), [[a, "1"], [b, "1"]]);
  proxy.setBroken(true);
  await near.delete(a);
  await near.put(c, "2");
  proxy.setBroken(false);
  assert.deepEqual([await next(changes), await next(changes)].sort(), [[a, undefined], [c, "2"]]);
  await near.put(b, "3");
  assert.deepEqual(await next(changes), [b, "3"]);
  const last = changes.next();
  stop.abort();
  assert((await last).done);
});

test("a watch ends with its client, and fails without its bucket or a first answer", async (t) => {
  const [client, proxy] = await proxied(t), key = fresh();
  await assert.rejects(client.watch(key, { bucket: "none" }).next(), { code: "NOT_FOUND" });
  await client.put(key, "1");
  const changes = client.watch(key);
  assert.deepEqual(await next(changes), [key, "1"]);
  proxy.isStalled = true;
  await assert.rejects(client.watch(key, { timeoutMs: 100 }).next(), { code: "UNAVAILABLE" });
  const last = changes.next();
  await client.close();
  assert((await last).done);
  await assert.rejects(client.watch(key).next(), { code: "CANCELLED" });
});
