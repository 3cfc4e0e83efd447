// The client, whose methods check their arguments and hand the calls on.
import * as checks from "./checks.js";
import type { Bytes } from "./checks.js";
import { Cluster } from "./cluster.js";
import { type CommandResult, execute, type Word } from "./commands.js";
import { batch, mutate, mutateIf } from "./keys.js";
import { Lock } from "./lock.js";
import { Op } from "./messages.js";
import type * as o from "./options.js";
import { range, scan } from "./pages.js";
import { Call, factsOf } from "./request.js";
import { type Entry, type Item, Read, type Receipt } from "./results.js";
import { CALL_OPTIONS, narrowed, refuseSites, type Scope, scopeOf } from "./scope.js";
import { resolved, update, type Updater } from "./update.js";
import { watch } from "./watch.js";

const CONNECT = ["tls", "token", "tokenFile", "cluster", "endpointsOnly", "connectTimeoutMs", "failoverTimeoutMs",
  "inFlightMax"];
const GET = ["resolver"], PUT = ["context", "ttlMs", "blind"], TTL = ["ttlMs"];

/** Connects to any nodes of a cluster: an array of host:port, or a string with commas. `signal` ends only this call. */
export async function connect(endpoints: string | readonly string[], options: o.ConnectOptions = {}): Promise<Client> {
  checks.names(options, CALL_OPTIONS, CONNECT);
  const cluster = new Cluster(checks.endpoints(endpoints), { ...options });
  const scope = narrowed(scopeOf(cluster), options, CONNECT);
  try {
    await cluster.connect();
  } catch (error) {
    await cluster.close();
    throw error;
  }
  return new Client({ ...scope, signal: undefined });
}

/** Make one for a process with `connect`. It keeps the process alive until it is closed. */
export class Client implements AsyncDisposable {
  readonly #scope: Scope;

  /** @internal */
  constructor(scope: Scope) {
    this.#scope = scope;
  }

  get clusterId(): string {
    return this.#scope.cluster.ring.reply.cluster;
  }

  /** A view with other defaults, on the same connections. */
  with(options: o.CallOptions): Client {
    return new Client(narrowed(this.#scope, options));
  }

  bucket(name: string): Client {
    return this.with({ bucket: checks.bucket(name) });
  }

  /** The addresses of the key's owners, the best to ask first. */
  owners(key: Bytes): string[] {
    return [...this.#scope.cluster.ring.owners(this.#scope.bucket, checks.key(key))];
  }

  /** An absent key has no values, but a context. A resolver merges several values into one, and writes nothing. */
  async get(key: Bytes, options?: o.GetOptions): Promise<Read> {
    const scope = narrowed(this.#scope, options, GET), raw = checks.key(key), resolver = options?.resolver;
    if (resolver !== undefined) checks.callable(resolver, "resolver");
    const reply = await new Call(scope, Op.GET, raw).send();
    return new Read(raw, resolver && reply.values.length > 1 ? resolved(reply, resolver) : reply, reply.nowMs,
      factsOf(reply));
  }

  /** Replaces the values that `context` covers, or without one those that the key has now. */
  async put(key: Bytes, value: Bytes, options?: o.PutOptions): Promise<Receipt> {
    return await mutate(narrowed(this.#scope, options, PUT), Op.PUT, checks.key(key),
      { value: checks.bytes(value, "value"), ttlMs: checks.ttl(options?.ttlMs) }, options);
  }

  /** Deletes the values that `context` covers, or without one those that the key has now. */
  async delete(key: Bytes, options?: o.DeleteOptions): Promise<Receipt> {
    return await mutate(narrowed(this.#scope, options, ["context"]), Op.DELETE, checks.key(key), {}, options);
  }

  /** Rejects with ConditionFailedError unless the condition holds. */
  async putIf(key: Bytes, value: Bytes, condition: o.Condition, options?: o.TtlOptions): Promise<Receipt> {
    return await mutateIf(narrowed(this.#scope, options, TTL), Op.PUT, checks.key(key),
      { value: checks.bytes(value, "value"), ttlMs: checks.ttl(options?.ttlMs) }, condition);
  }

  /** Rejects with ConditionFailedError unless the condition holds. */
  async deleteIf(key: Bytes, condition: o.Condition, options?: o.CallOptions): Promise<Receipt> {
    return await mutateIf(narrowed(this.#scope, options), Op.DELETE, checks.key(key), {}, condition);
  }

  /**
   * Reads the key, and writes what `change` returns for it: a value, DELETE or KEEP. If somebody writes in between, it
   * starts again. `resolver` first merges concurrent values. The value keeps its expiry, unless `ttlMs` is given.
   */
  async update(key: Bytes, change: Updater, options?: o.GetOptions & o.TtlOptions): Promise<Receipt> {
    const scope = narrowed(this.#scope, options, [...GET, ...TTL]);
    checks.callable(change, "the change");
    if (options?.resolver !== undefined) checks.callable(options.resolver, "resolver");
    return await update(scope, checks.key(key), change, options?.resolver, checks.ttl(options?.ttlMs));
  }

  /** Lets the values last for `ttlMs` from now, or for the bucket's TTL. Without a value the code is NOT_FOUND. */
  async touch(key: Bytes, options?: o.TtlOptions): Promise<Receipt> {
    return await new Call(narrowed(this.#scope, options, TTL), Op.TOUCH, checks.key(key),
      { ttlMs: checks.ttl(options?.ttlMs) }).write();
  }

  /** Lets the values last forever. Without a value the code is NOT_FOUND. */
  async persist(key: Bytes, options?: o.CallOptions): Promise<Receipt> {
    return await new Call(narrowed(this.#scope, options), Op.PERSIST, checks.key(key)).write();
  }

  /** Adds to a counter in a linearizable or typed bucket, and returns the sum. Only a new counter gets `ttlMs`. */
  async increment(key: Bytes, by: bigint | number = 1n, options?: o.TtlOptions): Promise<bigint> {
    const scope = narrowed(this.#scope, options, TTL);
    const delta = checks.big(by, "the increment", -(2n ** 63n), 2n ** 63n - 1n);
    refuseSites(scope, "increment");
    return (await new Call(scope, Op.INCREMENT, checks.key(key),
      { delta, ttlMs: checks.ttl(options?.ttlMs) }).send()).number;
  }

  /** Reads each key by itself, with a timeout of its own. It may reject with BatchError. */
  async getMany(keys: Iterable<Bytes>, options?: o.GetOptions): Promise<Read[]> {
    narrowed(this.#scope, options, GET);
    return await batch(checks.list(keys, "keys").map(checks.key), (key) => this.get(key, options));
  }

  /** As getMany, for puts. */
  async putMany(entries: Iterable<readonly [Bytes, Bytes]>, options?: Omit<o.PutOptions, "context">):
    Promise<Receipt[]> {
    narrowed(this.#scope, options, [...TTL, "blind"]);
    const pairs = checks.list(entries, "entries").map((entry) => checks.list(entry, "an entry"))
      .map(([key, value]) => [checks.key(key), checks.bytes(value, "value")] as const);
    return await batch(pairs, ([key, value]) => this.put(key, value, options));
  }

  /** As getMany, for deletes. */
  async deleteMany(keys: Iterable<Bytes>, options?: o.CallOptions): Promise<Receipt[]> {
    narrowed(this.#scope, options);
    return await batch(checks.list(keys, "keys").map(checks.key), (key) => this.delete(key, options));
  }

  /** The keys of the bucket, in the order of the ring. The timeout is for each page. */
  async *scan(options: o.ScanOptions = {}): AsyncGenerator<Item, void> {
    yield* scan(narrowed(this.#scope, options, ["prefix", "cursor", "part", "parts"]), options);
  }

  /** The keys with a prefix that has a whole hash tag, such as "{ada}:order:", in the order of their bytes. */
  async *range(prefix: Bytes, options: o.RangeOptions = {}): AsyncGenerator<Item, void> {
    yield* range(narrowed(this.#scope, options, ["start", "end", "reverse", "limit", "cursor"]),
      checks.keyPart(prefix, "prefix"), options);
  }

  /**
   * Yields the present keys and then each change, also after the loss of a node. A slow reader misses states in
   * between, but never the last. The loop ends without an error once `signal` is aborted or the client is closed.
   */
  async *watch(key: Bytes, options: o.WatchOptions = {}): AsyncGenerator<Entry, void> {
    const scope = narrowed(this.#scope, options, ["prefix"]), { prefix = false } = options;
    yield* watch(scope,
      { bucket: scope.bucket, key: prefix ? checks.keyPart(key, "prefix") : checks.key(key), prefix });
  }

  /** Takes a lock in a linearizable bucket. It rejects with ConditionFailedError once `waitMs` is over. */
  async lock(name: Bytes, options: o.LockOptions = {}): Promise<Lock> {
    const scope = narrowed(this.#scope, options, ["ttlMs", "waitMs", "value"]);
    return await new Lock(scope, checks.key(name), options.ttlMs).acquire(scope.signal, options);
  }

  /** Runs one Redis command that doesn't block, in a typed bucket. The default is that of Redis database 0. */
  async execute(command: readonly Word[], options?: o.CallOptions): Promise<CommandResult> {
    const scope = narrowed(this.#scope, options);
    refuseSites(scope, "a Redis command");
    return await execute(scope, command);
  }

  /** Closes the connections of the client and all its views. Calls that are under way end with the code CANCELLED. */
  close(): Promise<void> {
    return this.#scope.cluster.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
