// Gets, puts, deletes and their conditions, and batches.
import * as checks from "./checks.js";
import { bound, onceConnected, type Work } from "./calls.js";
import { BatchError, type Code, codeOf, HengeError, invalid, isRefusal, NotAppliedError } from "./errors.js";
import { Condition as Kind, Item, Op, type Reply, type Request } from "./messages.js";
import type { Condition, PutOptions, Resolver } from "./options.js";
import { answersGet, Call, COVERS_NOTHING, factsOf } from "./request.js";
import { Read, type Receipt } from "./results.js";
import { Attempts, refused } from "./retry.js";
import { tagOf } from "./ring.js";
import { isStrict, type Scope } from "./scope.js";
import { now } from "./time.js";
import { resolved } from "./update.js";
import { EMPTY } from "./wire.js";

const BATCH_WINDOW = 256;
const SNAPSHOT_KEYS_MAX = 1000;
// With these codes a node says that it can't read the keys at one instant.
const NO_SNAPSHOT: readonly Code[] = ["INVALID_ARGUMENT", "NOT_FOUND", "FAILED_PRECONDITION", "UNIMPLEMENTED"];
const COVERS_NO_VALUE = "this context covers no value: read the key, and pass that context";

export async function get(scope: Scope, key: Buffer, resolver?: Resolver): Promise<Read> {
  const reply = await new Call(scope, Op.GET, key).send();
  return new Read(key, resolver && reply.values.length > 1 ? resolved(reply, resolver) : reply, reply.nowMs,
    factsOf(reply));
}

/** Returns whether a node may be able to read the keys at one instant. Of an unknown bucket, only the node can tell. */
function mayReadAtOnce(scope: Scope, keys: Buffer[], tag: Buffer): boolean {
  if (keys.length < 2 || keys.length > SNAPSHOT_KEYS_MAX) return false;
  const bucket = scope.cluster.ring.bucket(scope.bucket);
  if (!bucket) return true;
  return bucket.kind === "typed" && (bucket.home !== undefined || keys.every((key) => tagOf(key).equals(tag)));
}

/** Reads the keys at one instant where a node can do that, and otherwise one by one. */
export async function getMany(scope: Scope, keys: Buffer[], resolver?: Resolver): Promise<Read[]> {
  const [first] = keys, oneByOne = () => batch(keys, (key) => get(scope, key, resolver));
  if (!first || !mayReadAtOnce(scope, keys, tagOf(first))) return oneByOne();
  let replies: Reply[];
  try {
    const items = keys.map((key) => ({ ...Item.empty(), key }));
    replies = (await new Call(scope, Op.GET_MANY, first, { items }).send()).results;
  } catch (reason) {
    if (!(reason instanceof HengeError)) throw reason;
    if (NO_SNAPSHOT.includes(reason.code)) return oneByOne();
    throw new BatchError(reason, keys.map(() => ({ status: "rejected", reason })));
  }
  const ends = keys.map((key, place) => endOfGet(key, replies[place]));
  const failure = ends.find((end) => end instanceof HengeError);
  if (!failure) return ends as Read[];
  throw new BatchError(failure, ends.map((end) =>
    end instanceof Read ? { status: "fulfilled", value: end } : { status: "rejected", reason: end }));
}

function endOfGet(key: Buffer, reply: Reply | undefined): Read | HengeError {
  if (!reply) return new NotAppliedError("INTERNAL", "the node has sent no result for the key: get it by itself");
  return answersGet(reply) ? new Read(key, reply, reply.nowMs, factsOf(reply)) :
    new NotAppliedError(codeOf(reply.code), reply.message);
}

/** The options of a put or a delete, checked and copied. */
interface WriteOptions { context?: Buffer; ttlMs?: number; blind?: boolean }

export function putOptions({ context, ttlMs, blind }: PutOptions = {}): WriteOptions {
  return { context: context === undefined ? undefined : checks.bytes(context, "context"), ttlMs: checks.ttl(ttlMs),
    blind };
}

export const write = (scope: Scope, op: number, key: Buffer, fields?: Partial<Request>): Promise<Receipt> =>
  new Call(scope, op, key, fields).write();

export const put = (scope: Scope, key: Buffer, value: Buffer, options: WriteOptions): Promise<Receipt> =>
  mutate(scope, Op.PUT, key, { value, ttlMs: options.ttlMs }, options);

/** Makes a put or a delete. */
export function mutate(scope: Scope, op: number, key: Buffer, fields: Partial<Request>, options?: WriteOptions):
  Promise<Receipt> {
  if (!scope.cluster.hasConnected) return onceConnected(scope).then((rest) => mutate(rest, op, key, fields, options));
  const context = options?.context ?? EMPTY;
  const { ring } = scope.cluster, kind = ring.bucket(scope.bucket)?.kind ?? "versioned";
  const hasContext = options?.context !== undefined;
  const coversNothing = context.length === 0 || context.equals(COVERS_NOTHING);
  if (hasContext && coversNothing && op !== Op.PUT) throw invalid(COVERS_NO_VALUE);
  if (hasContext || options?.blind) {
    // A bucket without siblings must refuse the write if the key holds a value that the caller has not seen.
    fields.keepsUnseen = hasContext;
    // Nodes before release 0.7 don't know the context that covers nothing. They also ignore keepsUnseen, and compare
    // the context in a typed bucket only with ifUnchanged.
    if (!coversNothing) [fields.context, fields.ifUnchanged] = [context, kind === "typed"];
    return new Call(scope, op, key, fields).write();
  }
  if (kind !== "versioned") {
    return new Call(scope, op === Op.PUT ? Op.SET : op, key, fields).write();
  }
  if (!ring.reply.replacingWrites) return readAndReplace(scope, op, key, fields);
  fields.replace = true;
  return new Call(scope, op, key, fields).write();
}

/** Reads the key, and replaces the values that the read has found. Clusters before version 0.6 need this. */
async function readAndReplace(scope: Scope, op: number, key: Buffer, fields: Partial<Request>): Promise<Receipt> {
  const deadline = now() + scope.timeoutMs, rounds = new Attempts(scope, deadline), isPut = op === Op.PUT;
  for (;;) {
    const seen = await readBefore(scope, key, deadline, isPut && !isStrict(scope)), facts = seen && factsOf(seen);
    // Linearizable and typed buckets get no context, because it would turn the write into a compare-and-set.
    if (facts?.linearizable || facts?.typed) return new Call(scope, isPut ? Op.SET : op, key, fields, deadline).write();
    if (facts?.withoutOwner && !isPut) {
      throw new NotAppliedError("UNAVAILABLE",
        "no owner of the key answers, and their values would come back after a delete: try again");
    }
    try {
      return await new Call(scope, op, key, { ...fields, context: seen?.context ?? EMPTY }, deadline).write();
    } catch (error) {
      if (!isPut || !isRefusal(error, "FAILED_PRECONDITION")) throw error;
      // Other writers have added so many concurrent versions since the read that the key takes no more. Read it again.
      await rounds.retry(refused("UNAVAILABLE", error.message));
    }
  }
}

/**
 * Reads the key before a put or delete, to get its causal context. Returns undefined if the cluster can't serve the
 * read and the write is a sloppy (not strict) put. Such a put must stay available, so it goes on without a context.
 */
async function readBefore(scope: Scope, key: Buffer, deadline: number, mayBeBlind: boolean):
  Promise<Reply | undefined> {
  const quorums = scope.quorum === 1 && !isStrict(scope) ? [undefined, 1] : [undefined];
  for (const quorum of quorums) {
    const left = deadline - now(), isLast = quorum === quorums.at(-1);
    const time = isLast ? left / (mayBeBlind ? 2 : 1) : Math.min(left / 2, scope.cluster.failoverMs);
    const call = new Call({ ...scope, quorum }, Op.GET, key, {}, now() + time);
    call.givesWay = mayBeBlind;
    try {
      return await call.send();
    } catch (error) {
      const isOutOfReach = isRefusal(error, "UNAVAILABLE") || isRefusal(error, "DEADLINE_EXCEEDED");
      if (!isOutOfReach || (isLast && !mayBeBlind)) throw error;
    }
  }
  return undefined;
}

/** Returns the work of a put or a delete with a condition. */
export function writeIf(op: number, key: Buffer, fields: Partial<Request>, condition: Condition): Work<Receipt> {
  checks.names(condition, ["context", "version", "equals"]);
  if (Object.keys(condition).length !== 1) throw invalid("give the condition one of context, version and equals");
  if ("context" in condition) {
    const context = checks.bytes(condition.context, "context");
    if (context.length === 0 || context.equals(COVERS_NOTHING)) throw invalid(COVERS_NO_VALUE);
    return bound(write, op, key, { ...fields, context, ifUnchanged: true });
  }
  if ("equals" in condition) {
    [fields.condition, fields.expected] = [Kind.VALUE, checks.bytes(condition.equals, "expected value")];
  } else {
    fields.version = checks.big(condition.version, "version", 0n, 2n ** 64n - 1n);
    fields.condition = fields.version ? Kind.VERSION : Kind.ABSENT;
  }
  return bound(write, op === Op.PUT ? Op.SET : Op.DELETE_IF, key, fields);
}

/**
 * Makes a call for each item, BATCH_WINDOW at a time. Starts no further call after a failure, because each further
 * group of calls might wait for a whole timeout.
 */
export async function batch<T, R>(items: T[], call: (item: T) => Promise<R>): Promise<R[]> {
  const results: PromiseSettledResult<R>[] = [], queue = items.entries();
  let first: HengeError | undefined, unsent: HengeError | undefined;
  const work = async (): Promise<void> => {
    for (const [place, item] of queue) {
      try {
        results[place] = unsent ? { status: "rejected", reason: unsent } :
          { status: "fulfilled", value: await call(item) };
      } catch (reason) {
        results[place] = { status: "rejected", reason };
        first ??= reason instanceof HengeError ? reason : new HengeError("UNKNOWN", String(reason), { cause: reason });
        unsent ??= new NotAppliedError("UNAVAILABLE",
          `not sent, because an earlier key of the batch has failed: ${first.message}`);
      }
    }
  };
  await Promise.all(Array.from({ length: Math.min(items.length, BATCH_WINDOW) }, work));
  if (first) throw new BatchError(first, results);
  return results.flatMap((result) => result.status === "fulfilled" ? [result.value] : []);
}
