// The cluster, bucket, quorum and timeout of a call.
import * as checks from "./checks.js";
import type { Cluster } from "./cluster.js";
import { type Code, invalid } from "./errors.js";
import type { CallOptions } from "./options.js";

const TIMEOUT_MS = 5000, REPLICAS_MAX = 255, OTHER_SITES_MAX = 4, NEW_BUCKET_ATTEMPTS = 6;
export const CALL_OPTIONS = ["bucket", "timeoutMs", "quorum", "strict", "sites", "signal"];

export interface Scope {
  readonly cluster: Cluster;
  readonly bucket: string;
  readonly timeoutMs: number;
  readonly quorum: number | undefined;
  readonly strict: boolean;
  readonly sites: number;
  readonly signal: AbortSignal | undefined;
  /** The stage of the client's close that ends the call. */
  readonly ended: AbortSignal;
}

export const scopeOf = (cluster: Cluster): Scope => ({ cluster, bucket: "", timeoutMs: TIMEOUT_MS, quorum: undefined,
  strict: false, sites: 0, signal: undefined, ended: cluster.life.cancelled });

export const bucketName = (scope: Scope): string => scope.bucket || "default";

/** Returns the name of the bucket in which Redis commands run. */
export const commandBucket = ({ bucket, cluster }: Scope): string =>
  bucket || (cluster.ring.reply.buckets.find((one) => one.redisDb === 0)?.name ?? "redis-0");

/** Returns the scope with the options applied. `more` names the options that the call takes besides CALL_OPTIONS. */
export function narrowed(scope: Scope, options: CallOptions | undefined, more?: readonly string[]): Scope {
  if (options === undefined) return scope;
  checks.names(options, CALL_OPTIONS, more);
  const { bucket, timeoutMs, quorum, strict, sites, signal } = options;
  if (signal !== undefined) checks.signal(signal);
  return {
    cluster: scope.cluster,
    bucket: bucket === undefined ? scope.bucket : checks.bucket(bucket),
    timeoutMs: timeoutMs === undefined ? scope.timeoutMs : checks.milliseconds(timeoutMs, "timeoutMs"),
    quorum: quorum === undefined ? scope.quorum : checks.integer(quorum, "quorum", 1, REPLICAS_MAX),
    strict: strict ?? scope.strict,
    sites: sites === undefined ? scope.sites : checks.integer(sites, "sites", 0, OTHER_SITES_MAX),
    signal: signal ?? scope.signal,
    ended: scope.ended,
  };
}

export const isStrict = (scope: Scope): boolean =>
  scope.strict || scope.cluster.ring.bucket(scope.bucket)?.mode === "strict";

/**
 * Rejects `sites` for a call that returns no Receipt. Without a Receipt, the caller could not see that too few sites
 * have the write.
 */
export function refuseSites(scope: Scope, call: string): void {
  if (scope.sites) throw invalid(`${call} can't wait for other sites: give sites: 0, or use WAITSITES on a Redis port`);
}

/**
 * Turns NOT_FOUND for a bucket that the client knows into UNAVAILABLE, during the first attempts. This replaces
 * Cluster.codeOfRefusal for replies without a cluster state version, whose node may just not have heard of a new bucket
 * yet.
 */
export const codeWithoutVersion = (scope: Scope, code: Code, attempts: number): Code =>
  code === "NOT_FOUND" && scope.cluster.ring.bucket(scope.bucket) && attempts < NEW_BUCKET_ATTEMPTS ?
    "UNAVAILABLE" : code;
