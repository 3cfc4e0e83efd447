// For each line of input, prints what KEYS, SCAN and DBSIZE count, and then flushes. Arguments: a library and a port.
import { once } from 'node:events';
import { createInterface } from 'node:readline';

const [library, port] = process.argv.slice(2);

async function withIoredis() {
  const { Cluster } = await import('ioredis');
  const cluster = new Cluster([{ host: '127.0.0.1', port }]);
  await once(cluster, 'ready');
  console.log(cluster.nodes('master').length);
  const sum = async (count) => (await Promise.all(cluster.nodes('master').map(count))).reduce((a, b) => a + b);
  return async () => {
    const keys = await sum(async (node) => (await node.keys('*')).length);
    const scanned = await sum(async (node) => (await node.scanStream().toArray()).flat().length);
    const size = await sum((node) => node.dbsize());
    await Promise.all(cluster.nodes('master').map((node) => node.flushall()));
    return [keys, scanned, size];
  };
}

async function withNodeRedis() {
  const { createCluster } = await import('redis');
  const cluster = createCluster({ rootNodes: [{ url: `redis://127.0.0.1:${port}` }] }).on('error', console.error);
  await cluster.connect();
  console.log(cluster.masters.length);
  return async () => {
    const keys = (await cluster.keys('*')).length;
    let scanned = 0;
    let page = { cursor: '0' };
    do {
      page = await cluster.scan(page.cursor);
      scanned += page.keys.length;
    } while (page.cursor !== '0');
    const size = await cluster.dbSize();
    await cluster.flushAll();
    return [keys, scanned, size];
  };
}

const countAndFlush = await (library === 'ioredis' ? withIoredis() : withNodeRedis());
for await (const _ of createInterface({ input: process.stdin })) console.log((await countAndFlush()).join(' '));
process.exit(0);
