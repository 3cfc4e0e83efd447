// Reads, changes and writes a key. All SDKs follow the same rules, because the writers of a key rely on these rules to
// agree on how to resolve concurrent versions. client/src/calls/update_plan.h explains the rules.
import * as checks from "./checks.js";
import { onceConnected } from "./calls.js";
import { HengeError, messageOf, NotAppliedError, OutcomeUnknownError } from "./errors.js";
import { Op, type Reply, type Request } from "./messages.js";
import type { Resolver } from "./options.js";
import { Call, factsOf } from "./request.js";
import { lastExpiry, Read, type Receipt } from "./results.js";
import { ATTEMPT_MIN_MS } from "./retry.js";
import { isStrict, type Scope } from "./scope.js";
import { now, sleep } from "./time.js";
import { EMPTY } from "./wire.js";

const RIVAL_WAIT_MS = 250; // How long the writer of the newer of two concurrent versions waits for the other writer.
// How long a third writer waits for the writers of two concurrent versions to resolve them.
const BYSTANDER_WAIT_MS = 1000;
const ROUND_PAUSE_MAX_MS = 20;

/** The function of an update returns this to delete the key. */
export const DELETE = Symbol("henge.DELETE");
/** The function of an update returns this to write nothing. */
export const KEEP = Symbol("henge.KEEP");
type Decision = checks.Bytes | typeof DELETE | typeof KEEP;
export type Updater = (current: Read) => Decision | Promise<Decision>;

type Write = Partial<Request> & Pick<Request, "op" | "context">;
type OpId = Pick<Request, "opIdHigh" | "opIdLow">;

/** Returns the reply with its values merged into one by the resolver. The context still covers all of them. */
export function resolved(read: Reply, resolver: Resolver): Reply {
  const merged = checks.noPromise(resolver([...read.values]), "resolver's result");
  return { ...read, values: [checks.bytes(merged, "resolver's result")], expiresAtMs: [lastExpiry(read)] };
}

const only = (read: Reply, place: number): Reply =>
  ({ ...read, values: read.values.slice(place, place + 1), expiresAtMs: read.expiresAtMs.slice(place, place + 1) });

const unwritten = (read: Reply): Receipt =>
  ({ context: read.context, siblings: read.values.length, version: read.version, facts: factsOf(read),
    written: false });

/**
 * The decisions of an update, without I/O. Each step (a method called after a read or write) returns a write to send,
 * the receipt if the update is over, or undefined if the key must be read again.
 */
export class UpdatePlan {
  /**
   * The operation id whose value reads look for: that of the write in `#written`, or of a refused write that may still
   * show up.
   */
  sought: OpId | undefined;
  /**
   * A refused write whose earlier attempt may have made a version. Later writes supersede it, so that it can't turn up
   * after the update has ended.
   */
  superseded: OpId | undefined;
  /** The last applied write that had concurrent versions. */
  #written: Receipt | undefined;
  #lastContext = EMPTY;
  /** The context of the concurrent versions for which this update waits, since their writers may still resolve them. */
  #awaited: Buffer | undefined;
  #settledBy = 0;
  #leftOutAfter = 0;
  #unseenAt = 0;
  #lastStepAt = 0;

  constructor(private readonly change: (read: Reply) => ReturnType<Updater>,
    private readonly resolver: Resolver | undefined,
    private readonly ttlMs: number | undefined, private readonly strict: boolean, private leased: boolean) {}

  /**
   * Whether the last write held the key's lease in sloppy (not strict) mode, in which others may still write the key
   * without the lease.
   */
  get #isSloppyLease(): boolean {
    return this.leased && !this.strict;
  }

  async onRead(read: Reply, at: number): Promise<Write | Receipt | undefined> {
    const { own, values } = read, { resolver } = this, isConflict = values.length > 1;
    if (!own) this.#unseenAt = this.#lastStepAt;
    if (own && !this.#written) {
      this.#noteWritten({ ...unwritten(read), context: this.#lastContext, written: true }, this.#unseenAt, at);
    }
    this.#lastStepAt = at;
    const written = this.#written, isReplaced = written !== undefined && !resolver && !own;
    if (isReplaced && at >= this.#leftOutAfter) {
      throw new OutcomeUnknownError("ABORTED",
        "others have replaced the concurrent versions of the key, maybe without the change: read the key");
    }
    if (written && (isReplaced || !isConflict || (!resolver && own === 1 && this.#isSloppyLease))) {
      // Return the read's context only if the key has just this update's value. Otherwise a later write with that
      // context would replace values that the caller has not seen.
      return { ...written, context: own === 1 && !isConflict ? read.context : written.context,
        siblings: values.length };
    }
    if (isConflict && resolver) return this.#decide(resolved(read, resolver), written !== undefined);
    if (isConflict && this.#awaits(read, at)) return undefined;
    if (!written) return this.#decide(read, false);
    if (this.leased && own === 1) return this.#decide(only(read, 0), true);
    if (values.length > 2) {
      throw new OutcomeUnknownError("ABORTED", `the change is in one of ${values.length} concurrent versions: ` +
        "read the key and write what replaces them, or give a resolver");
    }
    return this.#decide(only(read, 2 - own), false);
  }

  #awaits({ own, context }: Reply, at: number): boolean {
    if (this.#written && (own !== 1 || !this.leased)) return own === 1 && at < this.#settledBy;
    if (!this.#awaited?.equals(context)) [this.#awaited, this.#settledBy] = [context, at + BYSTANDER_WAIT_MS];
    return this.strict && at < this.#settledBy;
  }

  async #decide(read: Reply, hasChange: boolean): Promise<Write | Receipt> {
    const decision = hasChange ? read.values[0] : await this.change(read), { context } = read;
    if (decision === KEEP && !this.#written && this.superseded) {
      throw new OutcomeUnknownError("ABORTED", "the function now leaves the key as it is, but no answer came to the " +
        "write of its earlier change, which may still turn up: read the key");
    }
    if (decision === KEEP) return this.#written ?? unwritten(read);
    if (decision === DELETE) return { op: Op.DELETE, context };
    const put = { op: Op.PUT, context, value: checks.bytes(decision, "result of an update's function") };
    if (read.values.length === 0 || (this.ttlMs !== undefined && !hasChange)) return { ...put, ttlMs: this.ttlMs };
    const expiresAtMs = lastExpiry(read);
    return expiresAtMs ? { ...put, expiresAtMs } : { ...put, ttlMs: 0 };
  }

  #noteWritten(receipt: Receipt, since: number, at: number): void {
    [this.#written, this.#awaited, this.#settledBy] = [receipt, undefined, at + RIVAL_WAIT_MS];
    this.#leftOutAfter = this.#isSloppyLease ? since : since + BYSTANDER_WAIT_MS;
  }

  onWritten(write: Write, op: OpId, result: Receipt | HengeError, wasRetried: boolean, at: number, mayRedo = false):
    Receipt | undefined {
    const begun = this.#lastStepAt;
    [this.#lastStepAt, this.#lastContext] = [at, write.context];
    if (!(result instanceof HengeError)) {
      if (!this.strict) this.leased = result.facts.leased;
      if (result.siblings <= (write.op === Op.PUT ? 1 : 0)) return result;
      this.sought = op;
      this.#noteWritten(result, begun, at);
      return undefined;
    }
    const isUnwritten = !this.#written && !this.superseded;
    if (mayRedo && isUnwritten && result.code === "ABORTED") {
      // A write supersedes only one other, so a second refusal of this kind ends the update as unknown.
      [this.superseded, this.sought, this.#unseenAt] = [op, op, begun];
      return undefined;
    }
    const refusal = result instanceof NotAppliedError ? result.code : undefined;
    // Nodes before release 0.7 call a retry "not applied" although an earlier attempt may have made a version.
    if (refusal === "ABORTED" && wasRetried && isUnwritten) [this.sought, this.#unseenAt] = [op, begun];
    return refusal === "ABORTED" || (refusal === "OUT_OF_RANGE" && write.expiresAtMs) ? undefined :
      this.onError(result);
  }

  onError(error: unknown): Receipt {
    // The change is stored, and with a resolver the next reader merges the versions.
    if (this.#written && this.resolver && error instanceof HengeError) return this.#written;
    if (!this.sought || error instanceof OutcomeUnknownError) throw error;
    throw new OutcomeUnknownError(error instanceof HengeError ? error.code : "UNKNOWN",
      `the change may have been made: ${messageOf(error)}`, { cause: error });
  }
}

export async function update(scope: Scope, key: Buffer, change: Updater, resolver?: Resolver, ttlMs?: number):
  Promise<Receipt> {
  if (!scope.cluster.hasConnected) return update(await onceConnected(scope), key, change, resolver, ttlMs);
  const deadline = now() + scope.timeoutMs, strict = isStrict(scope);
  const { leases, replacingWrites } = scope.cluster.ring.reply;
  const plan = new UpdatePlan((read) => change(new Read(key, read, read.nowMs, factsOf(read))), resolver, ttlMs, strict,
    strict ? leases : replacingWrites);
  try {
    for (let rounds = 1; ; rounds++) {
      const step = await plan.onRead(await new Call(scope, Op.GET, key, plan.sought, deadline).send(), now());
      if (step && "written" in step) return step;
      if (step) {
        const call = new Call(scope, step.op, key, { ...step, ifUnchanged: true,
          supersedesHigh: plan.superseded?.opIdHigh, supersedesLow: plan.superseded?.opIdLow }, deadline);
        const { opIdHigh, opIdLow } = call.message;
        const result = await call.write().catch((error: unknown) => {
          if (error instanceof HengeError) return error;
          throw error;
        });
        const receipt =
          plan.onWritten(step, { opIdHigh, opIdLow }, result, call.attempts.count > 1, now(), call.mayRedo);
        if (receipt) return receipt;
      }
      await sleep(Math.random() * Math.min(rounds, ROUND_PAUSE_MAX_MS), scope.signal, scope.ended);
      if (deadline - now() < ATTEMPT_MIN_MS) {
        throw new NotAppliedError("DEADLINE_EXCEEDED",
          `other writers came between ${rounds} times: give the update a longer timeoutMs`);
      }
    }
  } catch (error) {
    return plan.onError(error);
  }
}
