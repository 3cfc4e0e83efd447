// ioredis finds a node by the sentinels at the given ports, and goes on once its parent has killed that node.
import assert from "node:assert/strict";
import { once } from "node:events";

import Redis from "ioredis";

const sentinels = process.argv.slice(2).map((port) => ({ host: "127.0.0.1", port: Number(port) }));
const client = new Redis({ sentinels, name: "mymaster" });
await client.set("sentinel", "node");
console.log("connected");
await once(process.stdin, "data");
assert.equal(await client.get("sentinel"), "node");
process.exit(0);
