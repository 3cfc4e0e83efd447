// The client. Its methods check their arguments, and leave the work to the other modules.
import { BUCKET_OPTIONS, createBucket } from "./buckets.js";
import { bound, type Plan, run } from "./calls.js";
import * as checks from "./checks.js";
import type { Bytes } from "./checks.js";
import { Cluster } from "./cluster.js";
import { type CommandResult, commandWork, type Word } from "./commands.js";
import { invalid } from "./errors.js";
import { batch, get, getMany, mutate, put, putOptions, write, writeIf } from "./keys.js";
import { Lock } from "./lock.js";
import { Op } from "./messages.js";
import type * as o from "./options.js";
import { range, rangePage, scan, scanPage } from "./pages.js";
import { rangeLoop } from "./range-loop.js";
import { Call } from "./request.js";
import type { Entry, Item, Leader, Page, Read, Receipt } from "./results.js";
import { CALL_OPTIONS, narrowed, refuseSites, type Scope, scopeOf } from "./scope.js";
import { transact, type TransactItem, type TransactReceipt } from "./transact.js";
import { type Codec, TypedClient } from "./typed.js";
import { update, type Updater } from "./update.js";
import { watch } from "./watch.js";

const CLIENT = ["tls", "tlsPem", "token", "tokenFile", "tokenProvider", "cluster", "endpointsOnly", "connectTimeoutMs",
  "failoverTimeoutMs", "inFlightMax", "logger", "hook"];
const GET = ["resolver"], PUT = ["context", "ttlMs", "blind"], TTL = ["ttlMs"], NONE: string[] = [];
const SCAN = ["prefix", "cursor", "part", "parts"];
const RANGE_LOOP = ["start", "end", "cursor", "onPartial"], RANGE = [...RANGE_LOOP, "reverse", "limit", "keysOnly"];
const CLOSE_TIMEOUT_MS = 5000;

const keysOf = (keys: Iterable<Bytes>): Buffer[] => checks.list(keys, "keys").map(checks.key);

/** Checks the options, and begins to dial. Returns the defaults of the client's calls. */
function start(endpoints: string | readonly string[], options: o.ConnectOptions): Scope {
  const cluster = new Cluster(checks.endpoints(endpoints), { ...options });
  const scope = narrowed(scopeOf(cluster), options, CLIENT);
  cluster.start();
  return { ...scope, signal: undefined };
}

/**
 * Connects to a cluster. `endpoints` names any of its nodes as host:port, in an array or separated by commas.
 * `options.signal` aborts only the connecting, not later calls.
 */
export async function connect(endpoints: string | readonly string[], options: o.ConnectOptions = {}): Promise<Client> {
  checks.names(options, CALL_OPTIONS, CLIENT);
  const scope = start(endpoints, options);
  try {
    await scope.cluster.awaitConnection(options.signal);
  } catch (error) {
    await scope.cluster.life.close(0);
    throw error;
  }
  return new Client(scope);
}

/**
 * Returns a client at once, also while the cluster is down. It connects in the background, and each call waits for a
 * connection within its own timeout. The arguments are those of `connect`.
 */
export function createClient(endpoints: string | readonly string[], options: o.ClientOptions = {}): Client {
  checks.names(options, CALL_OPTIONS.filter((name) => name !== "signal"), CLIENT);
  return new Client(start(endpoints, options));
}

/** A client of one cluster. Make one per process. It keeps the process alive until it is closed. */
export class Client implements AsyncDisposable {
  readonly #scope: Scope;

  /** @internal */
  constructor(scope: Scope) {
    this.#scope = scope;
  }

  /** The cluster's id. Before the first connection it is the option `cluster`, or empty. */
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

  /** Returns a view whose values pass through the codec, such as `json<Cart>()`. */
  typed<T>(codec: Codec<T>): TypedClient<T> {
    return new TypedClient(this.#scope, codec);
  }

  /** Returns the addresses of the key's owners, in the order in which to ask them, once it has the ring. */
  owners(key: Bytes): string[] {
    return [...this.#scope.cluster.ring.owners(this.#scope.bucket, checks.key(key))];
  }

  /** Runs one call. `more` names the options that it takes besides those of all calls. */
  #run<T>(operation: o.Operation, options: o.CallOptions | undefined, more: readonly string[], plan: Plan<T>):
    Promise<T> {
    // An async method would cost each get and put a further promise.
    try {
      return run(narrowed(this.#scope, options, more), operation, plan);
    } catch (error) {
      const refusal = error as Error;
      return Promise.reject(refusal);
    }
  }

  /**
   * Reads a key. The result for an absent key has no values, but it has a causal context for a later write. A resolver
   * merges several values into one for this result, and writes nothing.
   */
  get(key: Bytes, options?: o.GetOptions): Promise<Read> {
    return this.#run("get", options, GET, () =>
      bound(get, checks.key(key), checks.optional(options?.resolver, "resolver")));
  }

  /** Replaces the values that `context` covers. Without a context, replaces all current values of the key. */
  put(key: Bytes, value: Bytes, options?: o.PutOptions): Promise<Receipt> {
    return this.#run("put", options, PUT, () =>
      bound(put, checks.key(key), checks.bytes(value, "value"), putOptions(options)));
  }

  /** Deletes the values that `context` covers. Without a context, deletes all current values of the key. */
  delete(key: Bytes, options?: o.DeleteOptions): Promise<Receipt> {
    return this.#run("delete", options, ["context"], () =>
      bound(mutate, Op.DELETE, checks.key(key), {}, putOptions(options)));
  }

  /** Writes the value only if the condition holds. Otherwise rejects with ConditionFailedError. */
  putIf(key: Bytes, value: Bytes, condition: o.Condition, options?: o.TtlOptions): Promise<Receipt> {
    return this.#run("put_if", options, TTL, () => writeIf(Op.PUT, checks.key(key),
      { value: checks.bytes(value, "value"), ttlMs: checks.ttl(options?.ttlMs) }, condition));
  }

  /** Writes the value only if the key has none, in any bucket. Otherwise rejects with ConditionFailedError. */
  putIfAbsent(key: Bytes, value: Bytes, options?: o.TtlOptions): Promise<Receipt> {
    return this.putIf(key, value, { version: 0n }, options);
  }

  /** Deletes the key only if the condition holds. Otherwise rejects with ConditionFailedError. */
  deleteIf(key: Bytes, condition: o.Condition, options?: o.CallOptions): Promise<Receipt> {
    return this.#run("delete_if", options, NONE, () => writeIf(Op.DELETE, checks.key(key), {}, condition));
  }

  /**
   * Reads the key, and writes what `change` returns for it: a value, DELETE or KEEP. If somebody else writes in
   * between, the update starts again. `resolver` first merges concurrent values. The value keeps its expiry, unless
   * `ttlMs` is given.
   */
  update(key: Bytes, change: Updater, options?: o.GetOptions & o.TtlOptions): Promise<Receipt> {
    return this.#run("update", options, [...GET, ...TTL], () => {
      checks.callable(change, "the change");
      const resolver = checks.optional(options?.resolver, "resolver");
      return bound(update, checks.key(key), change, resolver, checks.ttl(options?.ttlMs));
    });
  }

  /**
   * Makes the key's values expire `ttlMs` from now, by default after the bucket's TTL. Rejects with the code NOT_FOUND
   * if the key has no value.
   */
  touch(key: Bytes, options?: o.TtlOptions): Promise<Receipt> {
    return this.#run("touch", options, TTL, () =>
      bound(write, Op.TOUCH, checks.key(key), { ttlMs: checks.ttl(options?.ttlMs) }));
  }

  /** Removes the expiry of the key's values. Rejects with the code NOT_FOUND if the key has no value. */
  persist(key: Bytes, options?: o.CallOptions): Promise<Receipt> {
    return this.#run("persist", options, NONE, () => bound(write, Op.PERSIST, checks.key(key)));
  }

  /** Adds to a counter in a linearizable or typed bucket, and returns the sum. Only a new counter gets `ttlMs`. */
  increment(key: Bytes, by: bigint | number = 1n, options?: o.TtlOptions): Promise<bigint> {
    return this.#run("increment", options, TTL, () => {
      const delta = checks.delta(by), name = checks.key(key), ttlMs = checks.ttl(options?.ttlMs);
      return async (scope) => {
        refuseSites(scope, "increment");
        return (await new Call(scope, Op.INCREMENT, name, { delta, ttlMs }).send()).number;
      };
    });
  }

  /**
   * Applies all items or none, in a typed bucket. It takes up to 100 items on different keys, with 4 MiB of keys,
   * values and contexts. The keys must have one hash tag, unless the bucket is a together one. If a condition doesn't
   * hold, it rejects with ConditionFailedError. `error.failedItem` tells which item has caused a refusal.
   */
  transact(items: Iterable<TransactItem>, options?: o.CallOptions): Promise<TransactReceipt> {
    return this.#run("transact", options, NONE, () => transact(items));
  }

  /**
   * Reads many keys at once. Rejects with BatchError if any key fails.
   *
   * In a typed bucket, it reads 2 to 1,000 keys with up to 4 MiB of values at one instant, within one timeout, if they
   * have one hash tag or the bucket is a together one. `facts.snapshot` of each result tells whether it has. Otherwise
   * it reads each key by itself, with a timeout of its own.
   */
  getMany(keys: Iterable<Bytes>, options?: o.GetOptions): Promise<Read[]> {
    return this.#run("get_many", options, GET, () => {
      const resolver = checks.optional(options?.resolver, "resolver"), names = keysOf(keys);
      return (scope) => getMany(scope, names, resolver);
    });
  }

  /** Writes many keys at once, not atomically. The timeout applies to each key. Fails as getMany does. */
  putMany(entries: Iterable<readonly [Bytes, Bytes]>, options?: Omit<o.PutOptions, "context">): Promise<Receipt[]> {
    return this.#run("put_many", options, [...TTL, "blind"], () => {
      const pairs = checks.list(entries, "entries").map((entry) => checks.list(entry, "an entry"))
        .map(([key, value]) => [checks.key(key), checks.bytes(value, "value")] as const);
      const copied = putOptions(options);
      return (scope) => batch(pairs, ([key, value]) => put(scope, key, value, copied));
    });
  }

  /** Deletes many keys at once, not atomically. The timeout applies to each key. Fails as getMany does. */
  deleteMany(keys: Iterable<Bytes>, options?: o.CallOptions): Promise<Receipt[]> {
    return this.#run("delete_many", options, NONE, () => {
      const names = keysOf(keys);
      return (scope) => batch(names, (key) => mutate(scope, Op.DELETE, key, {}));
    });
  }

  /** Yields the keys of the bucket, in the order of the ring. The timeout applies to each page. */
  async *scan(options: o.ScanOptions = {}): AsyncGenerator<Item, void> {
    yield* scan(narrowed(this.#scope, options, SCAN), options);
  }

  /** Returns one page of a scan, with the cursor of the next one. */
  scanPage(options: o.ScanOptions = {}): Promise<Page> {
    return this.#run("scan", options, SCAN, () => scanPage(options));
  }

  /**
   * Yields the keys with a prefix in a versioned or typed bucket, sorted by their bytes. The prefix needs a whole hash
   * tag, as in "{ada}:order:", except in a together bucket.
   */
  async *range(prefix: Bytes, options: o.RangeOptions = {}): AsyncGenerator<Item, void> {
    yield* range(narrowed(this.#scope, options, RANGE), prefix, options);
  }

  /** Returns one page of a range, with the cursor of the next one. It has at most `limit` keys, by default 1,000. */
  rangePage(prefix: Bytes, options: o.RangeOptions = {}): Promise<Page> {
    return this.#run("range", options, RANGE, () => rangePage(prefix, options));
  }

  /**
   * Counts the keys of a range. A large one takes several steps, which show different instants. After a failure,
   * `error.progress` tells how far the call has come.
   */
  countRange(prefix: Bytes, options: o.RangeLoopOptions = {}): Promise<number> {
    return this.#run("count_range", options, RANGE_LOOP, () => rangeLoop(Op.COUNT_RANGE, prefix, options));
  }

  /**
   * Deletes the keys of a range in the steps of `countRange`, and so not atomically, and returns their number. A key
   * that is written meanwhile may stay or go. Once some keys are deleted, a failure is an OutcomeUnknownError.
   */
  deleteRange(prefix: Bytes, options: o.RangeLoopOptions = {}): Promise<number> {
    return this.#run("delete_range", options, RANGE_LOOP, () => rangeLoop(Op.DELETE_RANGE, prefix, options));
  }

  /**
   * Yields the present keys and then each change, also after the loss of a node. A slow reader misses intermediate
   * states, but never the last. The loop ends without an error once `signal` is aborted or the client is closed.
   */
  async *watch(key: Bytes, options: o.WatchOptions = {}): AsyncGenerator<Entry, void> {
    const scope = narrowed(this.#scope, options, ["prefix", "onSynced"]), { prefix = false } = options;
    yield* watch(scope, { bucket: scope.bucket, key: prefix ? checks.keyPart(key, "prefix") : checks.key(key), prefix },
      checks.optional(options.onSynced, "onSynced"));
  }

  /**
   * Takes a lock in a linearizable bucket. Rejects with ConditionFailedError if another client still holds the lock
   * after `waitMs`.
   */
  async lock(name: Bytes, options: o.LockOptions = {}): Promise<Lock> {
    return await this.#lock(name, options, ["ttlMs", "waitMs", "value"], options.value ?? "");
  }

  /**
   * Waits until this candidate leads the election, as `lock` waits. Others see `value`, such as its address. It resigns
   * by releasing the lock.
   */
  campaign(election: Bytes, value: Bytes, options: Omit<o.LockOptions, "value"> = {}): Promise<Lock> {
    return this.#lock(election, options, ["ttlMs", "waitMs"], value);
  }

  async #lock(name: Bytes, options: o.LockOptions, more: readonly string[], value: Bytes): Promise<Lock> {
    const scope = narrowed(this.#scope, options, more);
    let lock: Lock | undefined;
    try {
      return await run(scope, "lock", () => {
        lock = new Lock(scope, checks.key(name), options.ttlMs);
        return lock.plan(checks.bytes(value, "value"), options.waitMs);
      });
    } catch (error) {
      // The error may be the hook's, while the lock is granted or still awaited. The caller can't release it.
      await lock?.abandon();
      throw error;
    }
  }

  /** Returns the leader of an election, or undefined if nobody leads. A watch of the key shows each change. */
  leader(election: Bytes, options?: o.CallOptions): Promise<Leader | undefined> {
    return this.#run("get", options, NONE, () => {
      const name = checks.key(election);
      return async (scope) => {
        const read = await get(scope, name);
        if (!read.facts.linearizable) throw invalid("an election needs a linearizable bucket: name one with `bucket`");
        return read.value && { value: read.value, text: read.value.toString(), token: read.version };
      };
    });
  }

  /** Runs one Redis command that doesn't block, in a typed bucket. The default bucket is that of Redis database 0. */
  execute(command: readonly Word[], options?: o.CallOptions): Promise<CommandResult> {
    return this.#run("execute", options, NONE, () => commandWork(command));
  }

  /** Creates a bucket. Rejects with the code ALREADY_EXISTS if there is one of this name, unless `existOk` is set. */
  async createBucket(name: string, options: o.BucketOptions = {}): Promise<void> {
    checks.names(options, BUCKET_OPTIONS);
    const { timeoutMs, signal } = options;
    await this.#run("create_bucket", { bucket: checks.bucket(name), timeoutMs, signal }, NONE, () =>
      bound(createBucket, { ...options }));
  }

  /**
   * Closes the client and all its views. It refuses new calls, and ends watches and waits for locks at once. Other
   * calls may go on for `timeoutMs`. It then releases the locks, and closes the connections.
   */
  // eslint-disable-next-line @typescript-eslint/unified-signatures
  close(options: o.CloseOptions | undefined): Promise<void>;
  /** Closes the client with the default timeout. A bound `close` has this signature, and so fits as any callback. */
  close(): Promise<void>;
  // The default keeps `close.length` at 0, by which test frameworks tell that a function takes no `done`.
  async close(options: o.CloseOptions | null = null): Promise<void> {
    // The options are not checked for unknown names, because a bound `close` may get the argument of an event.
    await this.#scope.cluster.life.close(checks.wait(options?.timeoutMs ?? CLOSE_TIMEOUT_MS, "timeoutMs"));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
