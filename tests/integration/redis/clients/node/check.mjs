// Checks ioredis, node-redis and libraries built on them. Arguments: plain or cluster, and the ports of three nodes.
import { deepStrictEqual as same, rejects } from "node:assert";
import { once } from "node:events";
import { createServer } from "node:http";

import { createAdapter, createShardedAdapter } from "@socket.io/redis-adapter";
import { RedisStore } from "connect-redis";
import IoRedis from "ioredis";
import limiters from "rate-limiter-flexible";
import { createClient, createCluster } from "redis";
import { Server } from "socket.io";
import { io } from "socket.io-client";

const host = "127.0.0.1";
const cluster = process.argv[2] === "cluster";
const ports = process.argv.slice(3).map(Number);

// A busy machine may need more than the default second for the list of slots.
const patient = { slotsRefreshTimeout: 30_000 };
const ioredis = (port) => (cluster ? new IoRedis.Cluster([{ host, port }], patient) : new IoRedis({ host, port }));

function nodeRedis(port) {
  const url = `redis://${host}:${port}`;
  return (cluster ? createCluster({ rootNodes: [{ url }] }) : createClient({ url })).connect();
}

async function checkIoredis() {
  const [one, two, subscriber] = ports.map(ioredis);
  same(await one.multi().hset("io", "a", 1).hincrby("io", "a", 2).exec(), [[null, 1], [null, 3]]);
  same({ ...(await two.hgetall("io")) }, { a: "3" });
  await subscriber.subscribe("io");
  same(await Promise.all([once(subscriber, "message"), one.publish("io", "hello")]), [["io", "hello"], 1]);
}

async function checkNodeRedis() {
  const [one, two] = await Promise.all(ports.map(nodeRedis));
  same(await one.multi().hSet("node", "a", 1).hIncrBy("node", "a", 2).exec(), [1, 3]);
  same({ ...(await two.hGetAll("node")) }, { a: "3" });
  same(await Promise.all([1, 2, 3, 4].map((i) => one.incrBy(`node:${i}`, i))), [1, 2, 3, 4]);
}

async function checkRateLimiter() {
  const [one, two, three] = ports.map(
    (port) => new limiters.RateLimiterRedis({ storeClient: ioredis(port), points: 2, duration: 600 }),
  );
  same((await one.consume("ada")).remainingPoints, 1);
  same((await two.consume("ada")).remainingPoints, 0);
  await rejects(three.consume("ada"), (refusal) => refusal.consumedPoints === 3 && refusal.msBeforeNext > 0);
  same((await one.get("ada")).consumedPoints, 3);
}

async function checkSessions() {
  const [one, two] = (await Promise.all(ports.map(nodeRedis))).map((client) => new RedisStore({ client }));
  const session = { cookie: {}, user: "Ada" };
  await one.set("id", session);
  await two.touch("id", session);
  same(await two.get("id"), session);
  same(await two.all(), [{ ...session, id: "id" }]);
  await two.destroy("id");
  same(await one.length(), 0);
}

// Runs a Socket.IO server on each node. A request to all servers ends once as many have answered as PUBSUB counts.
async function checkSocketIo(adapter) {
  const servers = [];
  const browsers = [];
  for (const port of ports) {
    const http = createServer().listen(0, host);
    await once(http, "listening");
    const subscriber = await nodeRedis(port);
    servers.push(new Server(http, { adapter: adapter(await nodeRedis(port), subscriber) }));
    browsers.push(io(`http://${host}:${http.address().port}`, { transports: ["websocket"] }));
    await once(browsers.at(-1), "connect");
    await subscriber.ping();
  }
  same((await servers[0].fetchSockets()).length, 3);
  const heard = Promise.all(browsers.map((browser) => once(browser, "news")));
  servers[1].emit("news", "hello");
  same(await heard, [["hello"], ["hello"], ["hello"]]);
}

await checkIoredis();
await checkNodeRedis();
await checkRateLimiter();
if (!cluster) {
  await checkSessions();
  await checkSocketIo(createAdapter);
  await checkSocketIo(createShardedAdapter);
}
process.exit(0);
