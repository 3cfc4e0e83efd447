// The calls that each packaged program makes. They depend on 64-bit numbers, on bytes, and on the classes of errors.
const assert = require("node:assert/strict");
const { randomUUID } = require("node:crypto");
const { env } = require("node:process");
const { TextEncoder } = require("node:util");

module.exports = async function exercise(henge) {
  const client = await henge.connect(env.HENGE_ENDPOINTS, { bucket: "linearizable", timeoutMs: 30_000 });
  const key = randomUUID(), large = -(2n ** 62n) - 1n;
  try {
    // Under Jest, the first array is of Node's realm, and the second of the test's.
    for (const value of [new TextEncoder().encode("é"), Uint8Array.of(0xc3, 0xa9)]) {
      const { version } = await client.put(key, value, { ttlMs: 600_000 }), read = await client.get(key);
      assert.deepEqual([read.text, read.version, Math.ceil(read.ttlMs / 600_000)], ["é", version, 1]);
      assert(version > 2n ** 32n);
    }
    assert.equal(await client.increment(`${key}:count`, large), large);
    assert.equal(await client.execute(["INCRBY", key, large], { bucket: "typed" }), large);
    const error = await client.putIf(key, "v", { version: 0n }).catch((reason) => reason);
    assert(error instanceof henge.NotAppliedError && error instanceof Error);
    assert.equal(error.name, "ConditionFailedError");
    await client.typed(henge.json()).update(`${key}:json`, () => [1]);
    const lock = await client.campaign(`${key}:lock`, "me");
    const changes = client.watch(`${key}:lock`, { signal: lock.signal });
    assert.equal((await changes.next()).value.version, lock.token);
    await assert.rejects(henge.connect(env.HENGE_ENDPOINTS, { tokenFile: key }), { message: /: ENOENT/ });
  } finally {
    await client.close();
  }
  return "ok";
};
