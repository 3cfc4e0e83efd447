// Creates a bucket, through Admin.ChangeBucket.
import * as checks from "./checks.js";
import { codeOf, invalid, isTransient, NotAppliedError } from "./errors.js";
import { BucketAction, ChangeBucketReply, ChangeBucketRequest } from "./messages.js";
import type { BucketOptions } from "./options.js";
import { Attempts, Failure } from "./retry.js";
import type { Scope } from "./scope.js";
import { now, within } from "./time.js";

const CHANGE_BUCKET = { name: "Admin/ChangeBucket", request: ChangeBucketRequest, reply: ChangeBucketReply };
const WORDS = ["kind", "conflict", "mode", "placement", "eviction"] as const;
const INT32_MAX = 2 ** 31 - 1;
const NUMBERS_MAX = { readQuorum: INT32_MAX, writeQuorum: INT32_MAX, redisDb: INT32_MAX,
  maxMemoryBytes: Number.MAX_SAFE_INTEGER };
export const BUCKET_OPTIONS = [...WORDS, ...Object.keys(NUMBERS_MAX), "ttlMs", "existOk", "timeoutMs", "signal"];

function requestOf(name: string, options: BucketOptions): ChangeBucketRequest {
  const request = { ...ChangeBucketRequest.empty(), action: BucketAction.CREATE, name };
  request.ttlMs = checks.ttl(options.ttlMs);
  for (const setting of WORDS) {
    const word: unknown = options[setting] ?? "";
    if (typeof word !== "string") throw invalid(`${setting} is of type ${typeof word}: give a string`);
    request[setting] = word;
  }
  for (const setting of Object.keys(NUMBERS_MAX) as (keyof typeof NUMBERS_MAX)[]) {
    const number = options[setting];
    if (number !== undefined) request[setting] = checks.integer(number, setting, 0, NUMBERS_MAX[setting]);
  }
  request.kind ||= "versioned";
  request.conflict ||= request.kind === "versioned" ? "siblings" : "none";
  return request;
}

/** Creates the scope's bucket. An attempt that may have run is repeated only if `existOk` makes that safe. */
export async function createBucket(scope: Scope, options: BucketOptions): Promise<void> {
  const { cluster, signal, ended } = scope, request = requestOf(scope.bucket, options);
  const attempts = new Attempts(scope, now() + scope.timeoutMs), until = attempts.deadline;
  // A program that only uses the bucket may lack the right to create it.
  while (!options.existOk || !cluster.ring.bucket(request.name)) {
    attempts.throwIfEnded();
    const link = cluster.choose([], attempts.tried);
    if (!link) {
      await attempts.retry(cluster.whyNone());
      continue;
    }
    const signals = [signal, options.existOk ? link.silenced : undefined];
    const reply = await link.singles.ask(CHANGE_BUCKET, request, { until, attempts, signals });
    const failure = reply instanceof Failure ? reply : new Failure("failed", codeOf(reply.code), reply.message);
    if (failure.code === "OK" || (failure.code === "ALREADY_EXISTS" && options.existOk)) {
      await within(cluster.fetchRing(link), until - now(), signal, ended);
      break;
    }
    if (failure.mayHaveRun && (isTransient(failure.code) || failure.code === "UNKNOWN")) {
      attempts.doubt = failure.message;
      attempts.throwIfEnded();
      if (!options.existOk) throw attempts.error(failure);
    }
    await attempts.retry(failure, link);
  }
  const found = cluster.ring.bucket(request.name);
  if (!options.existOk || !found) return;
  if (found.kind !== request.kind || (found.kind === "versioned" && found.conflict !== request.conflict)) {
    throw new NotAppliedError("ALREADY_EXISTS", `the bucket ${found.name} exists, but is ${found.kind} with the ` +
      `conflict policy ${found.conflict}: choose another name`);
  }
}
