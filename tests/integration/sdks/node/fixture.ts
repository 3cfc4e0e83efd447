// What the tests share: clients of the nodes in HENGE_ENDPOINTS, and a proxy that delays, stalls or breaks.
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { type AddressInfo, createConnection, createServer, type Socket } from "node:net";
import type { TestContext } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { type Client, connect, type ConnectOptions } from "henge-client";

export const LONG_MS = 30_000;
const POLL_MS = 5;

assert(process.env.HENGE_ENDPOINTS, "set HENGE_ENDPOINTS to the nodes of a cluster, as sdk_test.py does");
export const ENDPOINTS = process.env.HENGE_ENDPOINTS.split(",");

export const fresh = (): string => randomUUID();

export async function open(t: TestContext, options: ConnectOptions = {}, endpoints = ENDPOINTS): Promise<Client> {
  const client = await connect(endpoints, { timeoutMs: LONG_MS, connectTimeoutMs: LONG_MS, ...options });
  t.after(() => client.close());
  return client;
}

export async function until(what: string, isReady: () => boolean | Promise<boolean>): Promise<void> {
  for (const end = performance.now() + LONG_MS; !await isReady();) {
    assert(performance.now() < end, `it has waited in vain for ${what}`);
    await pause(POLL_MS);
  }
}

export async function all<T>(items: AsyncIterable<T>): Promise<T[]> {
  const found = [];
  for await (const item of items) found.push(item);
  return found;
}

export class Proxy {
  address = "";
  delayMs = 0;
  /** If true, the proxy swallows what clients send, as a frozen node does. */
  isStalled = false;
  bytesFromClients = 0;
  readonly sockets = new Set<Socket>();
  #isBroken = false;

  static async before(t: TestContext, target: string): Promise<Proxy> {
    const proxy = new Proxy(), [host, port] = target.split(":");
    const server = createServer({ noDelay: true }, (near) => {
      if (proxy.#isBroken) near.destroy();
      else proxy.#join(near, createConnection({ host, port: Number(port), noDelay: true }));
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    proxy.address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
    t.after(() => {
      proxy.setBroken(true);
      server.close();
    });
    return proxy;
  }

  #join(near: Socket, far: Socket): void {
    for (const [one, other] of [[near, far], [far, near]]) {
      this.sockets.add(one);
      one.on("error", () => other.destroy()).on("close", () => {
        this.sockets.delete(one);
        other.destroy();
      });
    }
    far.pipe(near);
    let passed = Promise.resolve(); // This chain of promises keeps the bytes in order when the delay changes.
    near.on("data", (data) => {
      this.bytesFromClients += data.length;
      if (this.isStalled) return;
      const due = this.delayMs > 0 ? pause(this.delayMs) : undefined;
      passed = passed.then(() => due).then(() => { far.write(data); });
    });
  }

  /** Holds back all bytes of the present connections, and lets new ones pass. Returns a function that ends this. */
  freezePresent(): () => void {
    const frozen = [...this.sockets];
    for (const socket of frozen) socket.pause();
    return () => { for (const socket of frozen) socket.resume(); };
  }

  setBroken(isBroken: boolean): void {
    this.#isBroken = isBroken;
    if (isBroken) for (const socket of this.sockets) socket.destroy();
  }
}

/** Returns a client that reaches only the first node, and the proxy between them. */
export async function proxied(t: TestContext, options: ConnectOptions = {}): Promise<[Client, Proxy]> {
  const proxy = await Proxy.before(t, ENDPOINTS[0]);
  return [await open(t, { endpointsOnly: true, ...options }, [proxy.address]), proxy];
}
