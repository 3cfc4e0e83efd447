// The client. Its methods check their arguments, and leave the work to the other modules.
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

/**
 * Connects to a cluster. `endpoints` names any of its nodes as host:port, in an array or separated by commas.
 * `options.signal` aborts only the connecting, not later calls.
 */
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

/** A client of one cluster. Make one per process with `connect`. It keeps the process alive until it is closed. */
export class Client implements AsyncDisposable {
  readonly #scope: Scope;

  /** @internal */
  constructor(scope: Scope) {
    this.#scope = scope;
  }

  get clusterId(): string {
    return this.#scope.cluster.ring.reply.cluster;
  }

  /** Returns a view with other default options. The view shares the client's connections. */
  with(options: o.CallOptions): Client {
    return new Client(narrowed(this.#scope, options));
  }

  bucket(name: string): Client {
    return this.with({ bucket: checks.bucket(name) });
  }

  /** Returns the addresses of the key's owners, in the order in which to ask them. */
  owners(key: Bytes): string[] {
    return [...this.#scope.cluster.ring.owners(this.#scope.bucket, checks.key(key))];
  }

  /**
   * Reads a key. The result for an absent key has no values, but it has a causal context for a later write. A resolver
   * merges several values into one for this result, and writes nothing.
   */
  async get(key: Bytes, options?: o.GetOptions): Promise<Read> {
    const scope = narrowed(this.#scope, options, GET), raw = checks.key(key), resolver = options?.resolver;
    if (resolver !== undefined) checks.callable(resolver, "resolver");
    const reply = await new Call(scope, Op.GET, raw).send();
    return new Read(raw, resolver && reply.values.length > 1 ? resolved(reply, resolver) : reply, reply.nowMs,
      factsOf(reply));
  }

  /** Replaces the values that `context` covers. Without a context, replaces all current values of the key. */
  async put(key: Bytes, value: Bytes, options?: o.PutOptions): Promise<Receipt> {
    return await mutate(narrowed(this.#scope, options, PUT), Op.PUT, checks.key(key),
      { value: checks.bytes(value, "value"), ttlMs: checks.ttl(options?.ttlMs) }, options);
  }

  /** Deletes the values that `context` covers. Without a context, deletes all current values of the key. */
  async delete(key: Bytes, options?: o.DeleteOptions): Promise<Receipt> {
    return await mutate(narrowed(this.#scope, options, ["context"]), Op.DELETE, checks.key(key), {}, options);
  }

  /** Writes the value only if the condition holds. Otherwise rejects with ConditionFailedError. */
  async putIf(key: Bytes, value: Bytes, condition: o.Condition, options?: o.TtlOptions): Promise<Receipt> {
    return await mutateIf(narrowed(this.#scope, options, TTL), Op.PUT, checks.key(key),
      { value: checks.bytes(value, "value"), ttlMs: checks.ttl(options?.ttlMs) }, condition);
  }

  /** Deletes the key only if the condition holds. Otherwise rejects with ConditionFailedError. */
  async deleteIf(key: Bytes, condition: o.Condition, options?: o.CallOptions): Promise<Receipt> {
    return await mutateIf(narrowed(this.#scope, options), Op.DELETE, checks.key(key), {}, condition);
  }

  /**
   * Reads the key, and writes what `change` returns for it: a value, DELETE or KEEP. If somebody else writes in
   * between, the update starts again. `resolver` first merges concurrent values. The value keeps its expiry, unless
   * `ttlMs` is given.
   */
  async update(key: Bytes, change: Updater, options?: o.GetOptions & o.TtlOptions): Promise<Receipt> {
    const scope = narrowed(this.#scope, options, [...GET, ...TTL]);
    checks.callable(change, "the change");
    if (options?.resolver !== undefined) checks.callable(options.resolver, "resolver");
    return await update(scope, checks.key(key), change, options?.resolver, checks.ttl(options?.ttlMs));
  }

  /**
   * Makes the key's values expire `ttlMs` from now, by default after the bucket's TTL. Rejects with the code NOT_FOUND
   * if the key has no value.
   */
  async touch(key: Bytes, options?: o.TtlOptions): Promise<Receipt> {
    return await new Call(narrowed(this.#scope, options, TTL), Op.TOUCH, checks.key(key),
      { ttlMs: checks.ttl(options?.ttlMs) }).write();
  }

  /** Removes the expiry of the key's values. Rejects with the code NOT_FOUND if the key has no value. */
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

  /** Reads many keys at once. The timeout applies to each key. Rejects with BatchError if any key fails. */
  async getMany(keys: Iterable<Bytes>, options?: o.GetOptions): Promise<Read[]> {
    narrowed(this.#scope, options, GET);
    return await batch(checks.list(keys, "keys").map(checks.key), (key) => this.get(key, options));
  }

  /** Writes many keys at once, not atomically. Times out and fails as getMany does. */
  async putMany(entries: Iterable<readonly [Bytes, Bytes]>, options?: Omit<o.PutOptions, "context">):
    Promise<Receipt[]> {
    narrowed(this.#scope, options, [...TTL, "blind"]);
    const pairs = checks.list(entries, "entries").map((entry) => checks.list(entry, "an entry"))
      .map(([key, value]) => [checks.key(key), checks.bytes(value, "value")] as const);
    return await batch(pairs, ([key, value]) => this.put(key, value, options));
  }

  /** Deletes many keys at once, not atomically. Times out and fails as getMany does. */
  async deleteMany(keys: Iterable<Bytes>, options?: o.CallOptions): Promise<Receipt[]> {
    narrowed(this.#scope, options);
    return await batch(checks.list(keys, "keys").map(checks.key), (key) => this.delete(key, options));
  }

  /** Yields the keys of the bucket, in the order of the ring. The timeout applies to each page. */
  async *scan(options: o.ScanOptions = {}): AsyncGenerator<Item, void> {
    yield* scan(narrowed(this.#scope, options, ["prefix", "cursor", "part", "parts"]), options);
  }

  /** Yields the keys with a prefix, sorted by their bytes. The prefix needs a whole hash tag, as in "{ada}:order:". */
  async *range(prefix: Bytes, options: o.RangeOptions = {}): AsyncGenerator<Item, void> {
    yield* range(narrowed(this.#scope, options, ["start", "end", "reverse", "limit", "cursor", "onPartial"]),
      checks.keyPart(prefix, "prefix"), options);
  }

  /**
   * Yields the present keys and then each change, also after the loss of a node. A slow reader misses intermediate
   * states, but never the last. The loop ends without an error once `signal` is aborted or the client is closed.
   */
  async *watch(key: Bytes, options: o.WatchOptions = {}): AsyncGenerator<Entry, void> {
    const scope = narrowed(this.#scope, options, ["prefix"]), { prefix = false } = options;
    yield* watch(scope,
      { bucket: scope.bucket, key: prefix ? checks.keyPart(key, "prefix") : checks.key(key), prefix });
  }

  /**
   * Takes a lock in a linearizable bucket. Rejects with ConditionFailedError if another client still holds the lock
   * after `waitMs`.
   */
  async lock(name: Bytes, options: o.LockOptions = {}): Promise<Lock> {
    const scope = narrowed(this.#scope, options, ["ttlMs", "waitMs", "value"]);
    return await new Lock(scope, checks.key(name), options.ttlMs).acquire(scope.signal, options);
  }

  /** Runs one Redis command that doesn't block, in a typed bucket. The default bucket is that of Redis database 0. */
  async execute(command: readonly Word[], options?: o.CallOptions): Promise<CommandResult> {
    const scope = narrowed(this.#scope, options);
    refuseSites(scope, "a Redis command");
    return await execute(scope, command);
  }

  /** Closes the connections of the client and all its views. Calls in flight end with the code CANCELLED. */
  close(): Promise<void> {
    return this.#scope.cluster.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
