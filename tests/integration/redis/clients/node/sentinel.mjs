// ioredis finds a node by the sentinels at the given ports, and goes on once its parent has killed that node.
import assert from "node:assert/strict";
import { once } from "node:events";

import Redis from "ioredis";

const sentinels = process.argv.slice(2).map((port) => ({ host: "127.0.0.1", port: Number(port) }));
const client = new Redis({ sentinels, name: "mymaster" });
await client.set("sentinel", "node");
const reader = new Redis({ sentinels, name: "mymaster", role: "slave", sentinelRetryStrategy: null });
assert.equal(await reader.get("sentinel"), "node");
assert.notEqual(reader.stream.remotePort, client.stream.remotePort);
console.log("connected");
await once(process.stdin, "data");
assert.equal(await client.get("sentinel"), "node");
process.exit(0);
