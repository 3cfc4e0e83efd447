// The options of the client and of its calls.
import type { Bytes } from "./checks.js";
import type { Facts } from "./messages.js";

/** The options that every call takes. `connect` and `with` set their defaults. */
export interface CallOptions {
  bucket?: string;
  /** The time for the call, including all retries. The default is 5,000. */
  timeoutMs?: number;
  /** How many replicas must take part. The default is the bucket's quorum. */
  quorum?: number;
  /** If true, only owners of the key count towards the quorum. */
  strict?: boolean;
  /** How many other sites a write waits for. `Receipt.facts.sites` tells how many sites have the write. */
  sites?: number;
  /** Aborts the call with the code CANCELLED. The outcome of a write that was already sent is then unknown. */
  signal?: AbortSignal;
}

/** Takes the client's log. `console` fits, and so do the loggers of pino and winston. */
export interface Logger {
  info(line: string): void;
  warn(line: string): void;
}

export type Operation = "get" | "put" | "delete" | "put_if" | "delete_if" | "update" | "touch" | "persist" |
  "increment" | "get_many" | "put_many" | "delete_many" | "transact" | "scan" | "range" | "count_range" |
  "delete_range" | "execute" | "lock" | "unlock" | "create_bucket";

export interface CallInfo {
  readonly operation: Operation;
  readonly bucket: string;
}

/**
 * Runs around each call, with all its retries. It must call `next`, which makes the call, and rejects with the call's
 * error. The call's timeout begins with `next`. The hook can't change the call's result, but an error that it throws
 * reaches the caller.
 */
export type Hook = (call: CallInfo, next: () => Promise<unknown>) => Promise<unknown>;

/** The options of a client, which include the defaults of its calls. */
export interface ClientOptions extends Omit<CallOptions, "signal"> {
  /** The paths of PEM files, as `henge pki` makes them. A client with a token needs only `caFile`. */
  tls?: { caFile: string; certFile?: string; keyFile?: string };
  /** The PEM texts themselves, instead of `tls`. */
  tlsPem?: { ca: Bytes; cert?: Bytes; key?: Bytes };
  token?: string;
  tokenFile?: string;
  /** Returns the present token. The client asks for each new connection, and after a node has refused the token. */
  tokenProvider?: () => string | Promise<string>;
  /** Hears of lost nodes, failed watches and lost locks. By default the lines appear only with NODE_DEBUG=henge. */
  logger?: Logger;
  hook?: Hook;
  /** The id of the cluster. By default the client stays with the first cluster that answers. */
  cluster?: string;
  /** If true, the client dials only the endpoints. Set it behind a load balancer or a tunnel. */
  endpointsOnly?: boolean;
  /** How long `connect` waits for the first node, and how long any dial may take. The default is 3,000. */
  connectTimeoutMs?: number;
  /** How long a call waits for a silent node before it asks another one. The default is 500. */
  failoverTimeoutMs?: number;
  /** The most calls on keys in flight at once. Further calls wait within their timeout. The default is 1,024. */
  inFlightMax?: number;
}

export interface ConnectOptions extends ClientOptions, CallOptions {}

export interface CloseOptions {
  /** How long the calls in flight may go on, before they end with the code CANCELLED. The default is 5,000. */
  timeoutMs?: number;
}

/** Merges concurrent values, which it gets newest first. The result must keep the changes of all of them. */
export type Resolver = (values: Buffer[]) => Bytes;

export interface GetOptions extends CallOptions {
  resolver?: Resolver;
}

export interface TtlOptions extends CallOptions {
  /** How long the value lasts, or 0 for forever. The default is the bucket's TTL. */
  ttlMs?: number;
}

export interface DeleteOptions extends CallOptions {
  /**
   * The causal context that a read or an earlier write has returned. The write replaces only the values that this
   * context covers, which are those that the caller has seen.
   */
  context?: Uint8Array;
}

export interface PutOptions extends TtlOptions, DeleteOptions {
  /** If true, the put replaces nothing, so its value becomes a sibling. */
  blind?: boolean;
}

/**
 * The condition of a write. `context` works in any bucket. `version` and `equals` need a linearizable bucket, in which
 * an absent key has version 0.
 */
export type Condition = { context: Uint8Array } | { version: bigint } | { equals: Bytes };

export interface ScanOptions extends CallOptions {
  prefix?: Bytes;
  /** The cursor of a page, to go on behind it. With the cursor of an item, the scan repeats the page of that item. */
  cursor?: Uint8Array;
  /** Which of the `parts` of a parallel scan to read, counted from 0. */
  part?: number;
  parts?: number;
}

export interface RangeOptions extends CallOptions {
  /** The lower bound, which is included. */
  start?: Bytes;
  /** The upper bound, which is excluded. */
  end?: Bytes;
  reverse?: boolean;
  limit?: number;
  cursor?: Uint8Array;
  /**
   * Gets the facts of each page that fewer than R owners have answered, before the page's items, and also if it has
   * none. Such a page may lack keys, and show deleted keys or older values.
   */
  onPartial?: (facts: Facts) => void;
  /** If true, the items have nothing but their keys. Their `value`, `text` and `values` throw. */
  keysOnly?: boolean;
}

/** The options of `countRange` and `deleteRange`. The timeout applies to each step. */
export interface RangeLoopOptions extends CallOptions, Pick<RangeOptions, "start"> {
  /** The upper bound, which is excluded. An empty one is refused, because only undefined stands for no bound here. */
  end?: Bytes;
  /** `error.progress.cursor` of a call with the same prefix and bounds, to go on where that one stopped. */
  cursor?: Uint8Array;
  /** Gets the facts of each step that too few owners have answered. Such a step may have missed keys. */
  onPartial?: (facts: Facts) => void;
}

export interface WatchOptions extends CallOptions {
  /** If true, the watch covers all keys that begin with the given key. */
  prefix?: boolean;
  /** Is called once, when the loop has taken all keys that were present at the start, and also if there were none. */
  onSynced?: () => void;
}

export interface LockOptions extends CallOptions {
  /** How long the lock outlives a holder that has died. The default is 10,000. */
  ttlMs?: number;
  /** How long to wait for another holder, or 0 to take only a free lock. By default there is no limit. */
  waitMs?: number;
  /** What reads and watches of the key show, such as the name of a candidate in an election. */
  value?: Bytes;
}

/** The settings of a new bucket. They are those of `henge bucket create`, and the node checks them. */
export interface BucketOptions extends Pick<CallOptions, "timeoutMs" | "signal"> {
  /** The default is "versioned". */
  kind?: "versioned" | "linearizable" | "typed" | "cache";
  /** What a versioned bucket does with concurrent writes. The default is "siblings". */
  conflict?: "siblings" | "lww";
  mode?: "sloppy" | "strict";
  readQuorum?: number;
  writeQuorum?: number;
  /** How long a value lasts if its write gives no TTL. The default is forever. */
  ttlMs?: number;
  /** Whether the keys of a typed bucket lie in one partition. */
  placement?: "together" | "spread";
  /** The bucket's number on the Redis port. */
  redisDb?: number;
  /** The memory of a cache on each node. */
  maxMemoryBytes?: number;
  /** The eviction policy of a cache, such as "allkeys-lru". */
  eviction?: string;
  /** If true, a bucket with this name, kind and conflict policy may exist already. It then stays as it is. */
  existOk?: boolean;
}
