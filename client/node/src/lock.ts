// A lock with a fencing token: the wait, the renewals and the release.
import * as checks from "./checks.js";
import { codeOf, ConditionFailedError, isRefusal, isTransient, LockLostError, NotAppliedError } from "./errors.js";
import { Op, Outcome, Reply, Request } from "./messages.js";
import type { LockOptions } from "./options.js";
import { Call, factsOf } from "./request.js";
import { Attempts, budgetUs, Failure, refused } from "./retry.js";
import type { Scope } from "./scope.js";
import { now, sleep } from "./time.js";
import { EMPTY, randomBits } from "./wire.js";

const TTL_MS = 10_000;
// The fraction of the TTL for which the client considers the lock held. The rest allows for clock drift, and gives the
// application time to stop.
const TRUSTED_SHARE = 0.9;
// The time to answer, beyond the time that the node may wait for the lock. It covers an election and a write.
const ANSWER_MS = 1000;
const NODE_WAIT_MAX_MS = 5000, GRANT_MS = 200, LEAVE_MS = 1000, PAUSE_MS = 20, PAUSE_MAX_MS = 160;
const LOCK = { name: "Kv/Lock", request: Request, reply: Reply };

/** A held lock. It is renewed until its release, as long as the event loop is not blocked. */
export class Lock implements AsyncDisposable {
  readonly #lost = new AbortController();
  readonly #released = new AbortController();
  readonly #holder = randomBits();
  readonly #scope: Scope;
  readonly #key: Buffer;
  readonly #ttlMs: number;
  #token = 0n;
  /** When the last successful grant or renewal was sent. */
  #confirmedAt = -Infinity;
  #mayBeListed = false;
  #why = "it was not renewed within its TTL";

  /** @internal */
  constructor(scope: Scope, key: Buffer, ttlMs = TTL_MS) {
    // Drop the caller's signal, which aborts only the wait for the lock. Drop `sites`, since a lock stays in one site.
    [this.#scope, this.#key] = [{ ...scope, signal: undefined, sites: 0 }, key];
    this.#ttlMs = checks.milliseconds(ttlMs, "ttlMs");
  }

  /**
   * The fencing token, which is greater than the token of each earlier holder. The protected resource should refuse a
   * token below the greatest that it has seen.
   */
  get token(): bigint {
    return this.#token;
  }

  /** Whether the lock is still held. Turns false a tenth of the TTL before another client can get the lock. */
  get held(): boolean {
    return !this.#released.signal.aborted && this.#timeLeft() > 0;
  }

  /** A signal that is aborted with a LockLostError if the lock is lost before its release. */
  get signal(): AbortSignal {
    return this.#lost.signal;
  }

  #timeLeft(): number {
    return this.#scope.cluster.closing.aborted ? 0 : this.#confirmedAt + TRUSTED_SHARE * this.#ttlMs - now();
  }

  #lose(): LockLostError {
    const why = this.#scope.cluster.closing.aborted ? "the client is closed" : this.#why;
    this.#lost.abort(new LockLostError("FAILED_PRECONDITION", `the lock "${this.#key.toString()}" is lost: ${why}`));
    return this.#lost.signal.reason as LockLostError;
  }

  /** @internal */
  async acquire(signal: AbortSignal | undefined, { waitMs = Infinity, value = EMPTY }: LockOptions): Promise<this> {
    const waitUntil = now() + (waitMs === Infinity ? waitMs : checks.milliseconds(waitMs, "waitMs", 0));
    // Even a caller that takes only a free lock gets its whole timeout to reach a node.
    const attempts = new Attempts({ ...this.#scope, signal }, Math.max(now() + this.#scope.timeoutMs, waitUntil));
    const raw = checks.bytes(value, "value");
    try {
      for (let pause = 0; ;) {
        attempts.throwIfEnded();
        const failure = await this.#ask(raw, waitUntil, attempts.tried, signal);
        if (!failure) break;
        const { code, message } = failure;
        if (code === "ABORTED" && now() >= waitUntil) throw new ConditionFailedError(message);
        if (code !== "ABORTED" && (!isTransient(code) || now() >= attempts.deadline)) {
          throw new NotAppliedError(code, message);
        }
        if (code !== "ABORTED") await attempts.pause(pause);
        pause = code === "ABORTED" ? 0 : Math.min(pause + PAUSE_MS, PAUSE_MAX_MS);
      }
    } catch (error) {
      await this.#leave();
      throw error;
    }
    void this.#renew();
    return this;
  }

  async #ask(value: Buffer, waitUntil: number, tried: string[], signal?: AbortSignal): Promise<Failure | undefined> {
    const { cluster, bucket } = this.#scope, key = this.#key, ttlMs = this.#ttlMs, asked = now();
    const left = waitUntil - asked;
    const link = cluster.choose(cluster.ring.owners(bucket, key), tried), wasListed = this.#mayBeListed;
    if (!link) return cluster.whyNone();
    const wait = Math.max(Math.min(left, ttlMs / 3, NODE_WAIT_MAX_MS), 0);
    // The node waits for the lock until just before the request's timeout (its budget). So the last request gets a
    // timeout only slightly above the remaining wait, or the node would wait longer than the caller asked.
    const budget = left > 0 && left <= wait ? Math.floor((wait + GRANT_MS) * 1000) :
      budgetUs(wait + ANSWER_MS, link.health.roundTrip);
    this.#mayBeListed = true;
    const reply = await link.ask(LOCK, { bucket, key, value, ttlMs, wait: wait > 0, budgetUs: budget,
      holder: this.#holder, asksOthers: cluster.hasOther(link) }, wait + ANSWER_MS, signal);
    if (reply instanceof Failure) return reply;
    const { needed, stateVersion } = factsOf(reply);
    cluster.noteVersion(link, stateVersion);
    if (needed) tried.pop();
    if (reply.outcome === Outcome.NOT_APPLIED && !(needed && wait > 0)) this.#mayBeListed = wasListed;
    if (reply.code) return refused(cluster.codeOfRefusal(codeOf(reply.code), stateVersion), reply.message);
    if (now() - asked >= ttlMs * 2 / 3) {
      return refused("DEADLINE_EXCEEDED", "the lock was granted too late for its TTL: give a longer ttlMs");
    }
    [this.#token, this.#confirmedAt] = [reply.version, asked];
    return undefined;
  }

  /** Renews the lock until it is released or lost. Never rejects. */
  async #renew(): Promise<void> {
    const ttlMs = this.#ttlMs, scope = { ...this.#scope, signal: this.#released.signal };
    for (let due = this.#confirmedAt + ttlMs / 3; ;) {
      await sleep(Math.min(due - now(), this.#timeLeft()), scope.signal, scope.cluster.closing);
      if (!this.held) break;
      const asked = now();
      try {
        await new Call(scope, Op.RENEW, this.#key, { version: this.#token, holder: this.#holder, ttlMs },
          asked + this.#timeLeft()).send();
        // A lock that has once counted as lost stays lost.
        if (this.#timeLeft() > 0) [this.#confirmedAt, due] = [asked, asked + ttlMs / 3];
      } catch (error) {
        [this.#why, due] = [`it could not be renewed: ${(error as Error).message}`, now() + ttlMs / 10];
        const { code } = error as NotAppliedError;
        if (code === "FAILED_PRECONDITION" || code === "NOT_FOUND") this.#confirmedAt = -Infinity;
      }
    }
    if (!scope.signal.aborted) this.#lose();
  }

  /**
   * Sends an unlock. Returns the node's message if this holder doesn't have the lock. Ignores other errors, after which
   * the lock expires with its TTL.
   */
  async #unlock(timeoutMs: number): Promise<string | undefined> {
    const call = new Call(this.#scope, Op.UNLOCK, this.#key, { version: this.#token, holder: this.#holder },
      now() + timeoutMs);
    return call.send().then(() => undefined, (error: unknown) =>
      isRefusal(error, "FAILED_PRECONDITION") ? error.message : undefined);
  }

  /**
   * Gives up this client's place in the queue of waiters, or a lock that was granted although the reply has not
   * arrived.
   */
  async #leave(): Promise<void> {
    if (!this.#mayBeListed || await this.#unlock(LEAVE_MS) === undefined) return;
    // The unlock may have reached the node before the Lock call did, so try again.
    await sleep(GRANT_MS, this.#scope.cluster.closing);
    await this.#unlock(LEAVE_MS);
  }

  /** Releases the lock. Rejects with LockLostError if the lock was lost before. A second release does nothing. */
  async release(): Promise<void> {
    if (this.#released.signal.aborted) return;
    const wasHeld = this.held;
    this.#released.abort();
    const why = wasHeld ? await this.#unlock(Math.min(this.#scope.timeoutMs, this.#ttlMs)) : this.#why;
    if (why === undefined) return;
    this.#why = why;
    throw this.#lose();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }
}
