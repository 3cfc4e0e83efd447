// Signals, the end of a client, and the choice of a node.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { rootCertificates } from "node:tls";
import { promisify } from "node:util";
import { connect, NotAppliedError, OutcomeUnknownError } from "henge-client";
import { ENDPOINTS, fresh, LONG_MS, open, proxied, Proxy, until } from "./fixture.js";

test("an aborted write is unknown only once it was sent", async (t) => {
  const [client, proxy] = await proxied(t), key = fresh(), early = new AbortController(), late = new AbortController();
  const unsent = client.put(key, "v", { signal: early.signal });
  early.abort("enough");
  await assert.rejects(unsent, { name: "NotAppliedError", code: "CANCELLED", cause: "enough" });
  await assert.rejects(client.get(key, { signal: early.signal }), { name: "NotAppliedError", code: "CANCELLED" });
  assert.equal((await client.get(key)).value, undefined);
  proxy.isStalled = true;
  const wanted = proxy.bytesFromClients + 1000, sent = client.put(key, Buffer.alloc(1000), { signal: late.signal });
  await until("the request", () => proxy.bytesFromClients >= wanted);
  late.abort();
  await assert.rejects(sent, { name: "OutcomeUnknownError", code: "CANCELLED" });
});

test("a process ends after close, although its node is frozen and calls are under way", async (t) => {
  const [answering, mute] = [await Proxy.before(t, ENDPOINTS[0]), await Proxy.before(t, ENDPOINTS[1])];
  mute.isStalled = true;
  const program = `
    import { connect } from "henge-client";
    const client = await connect(process.argv[1], { endpointsOnly: true, timeoutMs: 600000, connectTimeoutMs: 600000 });
    await client.lock(process.argv[2], { bucket: "linearizable", ttlMs: 600000 });
    console.log("connected");
    for await (const _ of process.stdin);
    const calls = [client.get("k"), client.put("k", "v"), client.scan().next(), client.execute(["GET", "k"])];
    const ends = Promise.allSettled(calls);
    await new Promise(setImmediate);
    await client.close({ timeoutMs: 10 });
    console.log((await ends).map(({ reason }) => reason.name + " " + reason.code).join());`;
  const running = promisify(execFile)(process.execPath, ["--input-type=module", "--eval", program,
    `${answering.address},${mute.address}`, fresh()], { cwd: new URL(".", import.meta.url), timeout: LONG_MS });
  running.child.stdout?.once("data", () => {
    answering.isStalled = true;
    running.child.stdin?.end();
  });
  const [refused, unknown] = ["NotAppliedError CANCELLED", "OutcomeUnknownError CANCELLED"];
  assert.deepEqual(await running,
    { stdout: `connected\n${[refused, unknown, refused, unknown].join()}\n`, stderr: "" });
});

test("a client that gives up a mute node leaves no connection to it, also amid a TLS handshake", async (t) => {
  const proxy = await Proxy.before(t, ENDPOINTS[0]), caFile = join(tmpdir(), fresh());
  await writeFile(caFile, rootCertificates[0]);
  t.after(() => rm(caFile));
  proxy.isStalled = true;
  for (const tls of [undefined, { caFile }]) {
    const stop = new AbortController(), before = proxy.bytesFromClients;
    const connecting = connect(proxy.address, { tls, signal: stop.signal, connectTimeoutMs: LONG_MS });
    await until("its greeting", () => proxy.bytesFromClients > before);
    stop.abort();
    await assert.rejects(connecting, { code: "CANCELLED" });
    await until("the end of its connections", () => proxy.sockets.size === 0);
  }
});

test("a call beyond the bound waits for its turn, and is not applied if that never comes", async (t) => {
  const [client, proxy] = await proxied(t, { inFlightMax: 1 }), stop = new AbortController(), key = fresh();
  assert.equal((await client.getMany([key, key, key])).length, 3);
  proxy.isStalled = true;
  const [sent, waiting] = ["a", "b"].map((value) => client.put(key, value, { signal: stop.signal }));
  await assert.rejects(client.put(key, "c", { timeoutMs: 50 }),
    { name: "NotAppliedError", code: "RESOURCE_EXHAUSTED" });
  stop.abort();
  await Promise.all([assert.rejects(sent, OutcomeUnknownError), assert.rejects(waiting, NotAppliedError)]);
  proxy.isStalled = false;
  proxy.setBroken(true);
  proxy.setBroken(false);
  assert.equal((await client.get(key)).value, undefined);
});

test("a write that a busy event loop holds back beyond its timeout is not applied", async (t) => {
  const client = await open(t), key = fresh(), timeoutMs = 100, written = client.put(key, "v", { timeoutMs });
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5 * timeoutMs);
  await assert.rejects(written, { name: "NotAppliedError", code: "DEADLINE_EXCEEDED", message: /event loop/ });
  assert.equal((await client.get(key)).value, undefined);
});

test("a client refuses the nodes of another cluster", async () => {
  await assert.rejects(connect(ENDPOINTS, { cluster: "another" }),
    { code: "FAILED_PRECONDITION", message: /belongs to cluster/ });
});

test("calls pass over a slow node, and return once it is quick again", async (t) => {
  const [slow, quick] = [await Proxy.before(t, ENDPOINTS[0]), await Proxy.before(t, ENDPOINTS[1])];
  const client = await open(t, { endpointsOnly: true, failoverTimeoutMs: LONG_MS }, [slow.address, quick.address]);
  const shareOfSlow = async (): Promise<number> => {
    slow.bytesFromClients = quick.bytesFromClients = 0;
    await client.getMany(Array.from({ length: 100 }, fresh));
    return slow.bytesFromClients / (slow.bytesFromClients + quick.bytesFromClients);
  };
  await until("calls at both nodes", async () => Math.abs(await shareOfSlow() - 0.5) < 0.2);
  slow.delayMs = 150;
  await until("calls to avoid the slow node", async () => await shareOfSlow() < 0.1);
  slow.delayMs = 0;
  await until("calls to return", async () => await shareOfSlow() > 0.3);
});

test("a burst of calls with one signal raises no warning, and all count once", async (t) => {
  const client = await open(t, { bucket: "linearizable" }), key = fresh(), { signal } = new AbortController();
  const warnings: Error[] = [], calls = 10_000;
  process.on("warning", (warning) => warnings.push(warning));
  const sums = await Promise.all(Array.from({ length: calls }, () => client.increment(key, 1, { signal })));
  assert.deepEqual([new Set(sums).size, (await client.get(key)).text, warnings], [calls, String(calls), []]);
});
