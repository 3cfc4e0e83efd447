// A lock with a fencing token: the wait, the renewals and the release.
import { runEvenIfClosing, type Work } from "./calls.js";
import * as checks from "./checks.js";
import { unanswered } from "./dialer.js";
import { codeOf, ConditionFailedError, isDenial, isRefusal, isTransient, LockLostError, messageOf,
  NotAppliedError } from "./errors.js";
import { RELEASE_AT_CLOSE_MS } from "./lifetime.js";
import type { Link } from "./link.js";
import { Op, Outcome, type Reply, Request } from "./messages.js";
import { Call, factsOf } from "./request.js";
import { Attempts, budgetUs, Failure, NO_TURN, refused } from "./retry.js";
import { bucketName, type Scope } from "./scope.js";
import { isAnyAborted, now, onAbort, type Signals, sleep, within } from "./time.js";
import { randomBits } from "./wire.js";

const TTL_MS = 10_000;
// The fraction of the TTL for which the client considers the lock held. The rest allows for clock drift, and gives the
// application time to stop.
const TRUSTED_SHARE = 0.9;
// The time to answer, beyond the time that the node may wait for the lock. It covers an election and a write.
const ANSWER_MS = 1000;
const NODE_WAIT_MAX_MS = 5000, GRANT_MS = 200, LEAVE_MS = 1000, PAUSE_MS = 20, PAUSE_MAX_MS = 160;

/** Sends a request for a lock, and waits up to `ms` for its answer. */
async function send(link: Link, request: Request, ms: number, failoverMs: number, ends: Signals):
  Promise<Reply | Failure> {
  const sent = now(), answered = new Promise<Reply | Failure>((resolve) => { link.send(request, resolve); });
  let answer = await within(answered, Math.min(failoverMs, ms), ...ends);
  // Silence is usual during a wait, so only a probe can tell whether the node is frozen.
  if (!answer && !isAnyAborted(ends)) link.probeIfQuietSince(sent);
  answer ??= await within(answered, sent + ms - now(), ...ends);
  if (!answer && !isAnyAborted(ends)) link.probeIfQuietSince(sent + failoverMs);
  link.forget(request.id);
  return answer ?? unanswered(link.address);
}

/** A held lock. It is renewed until its release, as long as the event loop is not blocked. */
export class Lock implements AsyncDisposable {
  readonly #lost = new AbortController();
  readonly #released = new AbortController();
  /** Ends the wait for the lock. */
  readonly #unwanted = new AbortController();
  readonly #holder = randomBits();
  readonly #scope: Scope;
  readonly #key: Buffer;
  readonly #ttlMs: number;
  #token = 0n;
  /** When the last successful grant or renewal was sent. */
  #confirmedAt = -Infinity;
  #mayBeListed = false;
  #unlocked: Promise<string | undefined> | undefined;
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
    return this.#scope.ended.aborted ? 0 : this.#confirmedAt + TRUSTED_SHARE * this.#ttlMs - now();
  }

  #lose(): LockLostError {
    const { cluster, ended } = this.#scope, why = ended.aborted ? "the client is closed" : this.#why;
    const isNews = !ended.aborted && !this.#lost.signal.aborted;
    // The holder hears of it first, since the logger may be slow.
    this.#lost.abort(new LockLostError("FAILED_PRECONDITION", `the lock "${this.#key.toString()}" is lost: ${why}`));
    if (isNews) cluster.log.warn(`a lock in the bucket ${bucketName(this.#scope)} is lost`);
    return this.#lost.signal.reason as LockLostError;
  }

  /**
   * Returns the work that takes the lock.
   * @internal
   */
  plan(value: Buffer, waitMs = Infinity): Work<this> {
    const checkedMs = checks.wait(waitMs, "waitMs");
    return ({ signal }) => {
      const giveUp = (): void => { this.#unwanted.abort(signal?.reason); };
      if (signal?.aborted) giveUp();
      return this.#acquire(value, now() + checkedMs).finally(onAbort(signal, giveUp));
    };
  }

  /**
   * Ends the wait, or releases the lock, for a caller that never gets it. Never rejects.
   * @internal
   */
  async abandon(): Promise<void> {
    const wasHeld = this.held;
    this.#unwanted.abort();
    this.#released.abort();
    if (wasHeld) await within(this.#unlockOnce(this.#ttlMs), LEAVE_MS);
  }

  async #acquire(value: Buffer, waitUntil: number): Promise<this> {
    const { cluster, timeoutMs } = this.#scope, { closing } = cluster.life, { signal } = this.#unwanted;
    // Even a caller that takes only a free lock gets its whole timeout to reach a node.
    const attempts = new Attempts({ cluster, signal, ended: closing }, Math.max(now() + timeoutMs, waitUntil));
    try {
      for (let pause = 0; ;) {
        attempts.throwIfEnded();
        const failure = await this.#askInTurn(value, waitUntil, attempts, [signal, closing]);
        attempts.throwIfEnded();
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
      await within(cluster.life.releasing(this.#leave()), LEAVE_MS);
      throw error;
    }
    void this.#keep();
    return this;
  }

  async #askInTurn(value: Buffer, waitUntil: number, attempts: Attempts, ends: Signals): Promise<Failure | undefined> {
    const { cluster, bucket } = this.#scope, turns = now() < waitUntil ? cluster.lockWaits : cluster.lockTries;
    if (!turns.enter(value.length) && !await turns.awaitTurn(value.length, attempts.deadline, ...ends)) {
      return NO_TURN;
    }
    try {
      const link = cluster.choose(cluster.ring.owners(bucket, this.#key), attempts.tried);
      const failure = link ? await this.#ask(link, value, waitUntil, attempts.tried, ends) : cluster.whyNone();
      if (link && failure && !failure.mayHaveRun && !isDenial(failure.code)) attempts.noteAdmitted();
      return failure && await attempts.reconsider(failure, link);
    } finally {
      turns.leave(value.length);
    }
  }

  async #ask(link: Link, value: Buffer, waitUntil: number, tried: string[], ends: Signals):
    Promise<Failure | undefined> {
    const { cluster, bucket } = this.#scope, key = this.#key, ttlMs = this.#ttlMs, asked = now();
    const left = waitUntil - asked, wasListed = this.#mayBeListed;
    const wait = Math.max(Math.min(left, ttlMs / 3, NODE_WAIT_MAX_MS), 0);
    // The node waits for the lock until just before the request's timeout (its budget). So the last request gets a
    // timeout only slightly above the remaining wait, or the node would wait longer than the caller asked.
    const budget = left > 0 && left <= wait ? Math.floor((wait + GRANT_MS) * 1000) :
      budgetUs(wait + ANSWER_MS, link.health.roundTrip);
    this.#mayBeListed = true;
    const request = { ...Request.empty(), op: Op.LOCK, bucket, key, value, ttlMs, wait: wait > 0, budgetUs: budget,
      holder: this.#holder, asksOthers: cluster.hasOther(link) };
    const reply = await send(link, request, wait + ANSWER_MS, cluster.failoverMs, ends);
    if (reply instanceof Failure) return reply;
    const { needed, stateVersion } = factsOf(reply);
    if (needed) tried.pop();
    if (reply.outcome === Outcome.NOT_APPLIED && !(needed && wait > 0)) this.#mayBeListed = wasListed;
    if (reply.code) return refused(cluster.codeOfRefusal(codeOf(reply.code), stateVersion), reply.message);
    if (now() - asked >= ttlMs * 2 / 3) {
      return refused("DEADLINE_EXCEEDED", "the lock was granted too late for its TTL: give a longer ttlMs");
    }
    [this.#token, this.#confirmedAt] = [reply.version, asked];
    return undefined;
  }

  /** Holds the lock until it is released or lost, or the client closes. Never rejects. */
  async #keep(): Promise<void> {
    const unlisten = onAbort(this.#scope.ended, () => {
      if (this.#released.signal.aborted) return;
      // The holder hears of the loss before another client can get the lock.
      this.#lose();
      void this.#unlockOnce(RELEASE_AT_CLOSE_MS);
    });
    await this.#renew();
    unlisten?.();
  }

  /** Renews the lock until it is released or lost. Never rejects. */
  async #renew(): Promise<void> {
    const ttlMs = this.#ttlMs, scope = { ...this.#scope, signal: this.#released.signal };
    for (let due = this.#confirmedAt + ttlMs / 3; ;) {
      await sleep(Math.min(due - now(), this.#timeLeft()), scope.signal, scope.ended);
      if (!this.held) break;
      const asked = now();
      try {
        await new Call(scope, Op.RENEW, this.#key, { version: this.#token, holder: this.#holder, ttlMs },
          asked + this.#timeLeft()).send();
        // A lock that has once counted as lost stays lost.
        if (this.#timeLeft() > 0) [this.#confirmedAt, due] = [asked, asked + ttlMs / 3];
      } catch (error) {
        [this.#why, due] = [`it could not be renewed: ${messageOf(error)}`, now() + ttlMs / 10];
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
    const scope = { ...this.#scope, ended: this.#scope.cluster.life.closed };
    const call = new Call(scope, Op.UNLOCK, this.#key, { version: this.#token, holder: this.#holder },
      now() + timeoutMs);
    return call.send().then(() => undefined, (error: unknown) =>
      isRefusal(error, "FAILED_PRECONDITION") ? error.message : undefined);
  }

  /** Unlocks a held lock. A client that closes waits for that. */
  #unlockOnce(timeoutMs: number): Promise<string | undefined> {
    return this.#unlocked ??= this.#scope.cluster.life.releasing(this.#unlock(timeoutMs));
  }

  /**
   * Gives up this client's place in the queue of waiters, or a lock that was granted although the reply has not
   * arrived. On a busy cluster this goes on after the caller has got its error.
   */
  async #leave(): Promise<void> {
    const timeoutMs = Math.max(this.#ttlMs, RELEASE_AT_CLOSE_MS);
    if (!this.#mayBeListed || await this.#unlock(timeoutMs) === undefined) return;
    // The unlock may have reached the node before the Lock call did, so try again.
    await sleep(GRANT_MS);
    await this.#unlock(timeoutMs);
  }

  /** Releases the lock. Rejects with LockLostError if the lock was lost before. A second release does nothing. */
  async release(): Promise<void> {
    if (this.#released.signal.aborted) return;
    const wasHeld = this.held;
    this.#released.abort();
    const { ended, timeoutMs } = this.#scope;
    const unlock = (): Promise<string | undefined> =>
      wasHeld ? this.#unlockOnce(Math.min(timeoutMs, this.#ttlMs)) : Promise.resolve(this.#why);
    // Nothing else releases the lock now. So unlock also if the hook fails, or outlasts the client.
    const unlisten = onAbort(ended, () => void unlock());
    try {
      await runEvenIfClosing(this.#scope, "unlock", async () => {
        const why = await unlock();
        if (why === undefined) return;
        this.#why = why;
        throw this.#lose();
      });
    } finally {
      unlisten?.();
      await unlock();
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }
}
