// What a client must not keep: signals, listeners, timers and sockets.
import assert from "node:assert/strict";
import { getEventListeners, once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { type Client, createClient } from "henge-client";
import { all, fresh, open, until } from "./fixture.js";

// grpc-js dials again within this time after a failure.
const GRPC_BACKOFF_MAX_MS = 1200;

setFlagsFromString("--expose-gc");
const collectGarbage = runInNewContext("gc") as () => void;
const timers = (): number => process.getActiveResourcesInfo().filter((name) => name === "Timeout").length;

/** Makes one call of each kind that listens to its signal, and ends it. */
async function callAll(client: Client, signal: AbortSignal): Promise<void> {
  const key = `{${fresh()}}`, view = client.with({ signal }), locks = view.bucket("linearizable");
  await view.putMany([[key, "1"], [`${key}:other`, "1"]]);
  await view.update(key, () => "2");
  await all(view.range(key));
  await view.execute(["GET", key], { bucket: "typed" });
  const lock = await locks.lock(key);
  await assert.rejects(locks.lock(key, { waitMs: 10 }), { code: "ABORTED" });
  await lock.release();
  const changes = view.watch(key);
  await changes.next();
  await changes.return();
}

test("calls leave no listener on a signal that lives on, and no timer", async (t) => {
  const client = await open(t, { inFlightMax: 1 }), { signal } = new AbortController();
  await callAll(client, signal);
  assert.deepEqual(getEventListeners(signal, "abort"), []);
  await until("the end of the timers", () => timers() <= 1); // That of this wait may count.
});

test("the signals of AbortSignal.any() are freed after their calls", async (t) => {
  const client = await open(t, { inFlightMax: 1 }), shutdown = new AbortController();
  const signals = await Promise.all(Array.from({ length: 4 }, async () => {
    const signal = AbortSignal.any([shutdown.signal, new AbortController().signal]);
    await callAll(client, signal);
    return new WeakRef(signal);
  }));
  await until("the signals to be freed", () => {
    collectGarbage();
    return signals.every((signal) => !signal.deref());
  });
  shutdown.abort();
});

test("a signal that has served earlier calls still aborts a later one", async (t) => {
  const client = await open(t, { bucket: "linearizable" }), key = fresh(), stop = new AbortController();
  await client.lock(key, { signal: stop.signal });
  const waiting = client.lock(key, { signal: stop.signal });
  await client.get(key, { signal: stop.signal });
  stop.abort();
  await assert.rejects(waiting, { code: "CANCELLED" });
});

test("a dial that was refused doesn't come back to life", async (t) => {
  let connections = 0;
  const server = createServer((socket) => {
    connections++;
    socket.destroy();
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  await once(server.close(), "close");
  const client = createClient(`127.0.0.1:${port}`);
  await until("a refusal", () => client.get("k", { timeoutMs: 100 })
    .then(() => false, (error: unknown) => String(error).includes("connection refused")));
  await client.close();
  await once(server.listen(port, "127.0.0.1"), "listening");
  t.after(() => server.close());
  await pause(GRPC_BACKOFF_MAX_MS);
  assert.equal(connections, 0);
});
