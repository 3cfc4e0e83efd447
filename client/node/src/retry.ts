// Whether and when a call tries again. The rules are those of docs/reference/other-languages.md.
import { blaming, type Code, type HengeError, isDenial, isTransient, NotAppliedError,
  OutcomeUnknownError } from "./errors.js";
import { CLOSED } from "./lifetime.js";
import type { Link } from "./link.js";
import type { Scope } from "./scope.js";
import { now, sleep, within } from "./time.js";

// An attempt with less time would likely time out, and leave a write's outcome unknown.
export const ATTEMPT_MIN_MS = 20;
const BACKOFF_FIRST_MS = 25, BACKOFF_MAX_MS = 1000, UNSENT_BACKOFF_MAX_MS = 100, REFUSED_BACKOFF_MAX_MS = 250;
const RETURN_MAX_MS = 50, BUSY_PAUSE_MS = 20, QUOTA_PAUSE_MS = 50;
const REFUSALS_BEFORE_PAUSE = 3, FULL_DISKS_MAX = 3, DOUBLINGS_MAX = 10;
// A call waits for its turn for this share of its time. If it began later, its outcome would often be unknown.
const WAITING_SHARE = 0.8;
const TOKENS_MAX = 500, RETRY_TOKENS = 14, TOKENS_PER_MS = 0.25;

/**
 * How an attempt ended. "unsent": no node got the request. "refused": the node did nothing. "failed": the node tried
 * and failed. "lost": the connection broke. "silent": no answer came in time. "queued": it didn't get its turn.
 */
type Cause = "unsent" | "refused" | "failed" | "lost" | "silent" | "queued";

/** Why one attempt has failed. */
export class Failure {
  /**
   * `validForMs` is how long the node may still begin the write, which could then overwrite later writes. `failedItem`
   * is that of the node's reply.
   */
  constructor(readonly cause: Cause, readonly code: Code, readonly message: string, readonly retryAfterMs = 0,
    readonly validForMs = 0, readonly failedItem = 0) {}

  get mayHaveRun(): boolean {
    return this.cause !== "unsent" && this.cause !== "refused" && this.cause !== "queued";
  }
}

/** Returns the failure for a refusal whose type of reply can't ask for a pause (it has no field retry_after_ms). */
export const refused = (code: Code, message: string): Failure =>
  new Failure("refused", code, message, code === "RESOURCE_EXHAUSTED" ? BUSY_PAUSE_MS : 0);

export const NO_TURN = new Failure("queued", "RESOURCE_EXHAUSTED",
  "the call has waited for its turn for most of its timeout: start fewer at once, or raise timeoutMs", BUSY_PAUSE_MS);

/** Returns the timeout to give the node, in microseconds: the time left, less an allowance for the round trip. */
export function budgetUs(leftMs: number, roundTripMs: number): number {
  const left = leftMs - Math.min(roundTripMs, leftMs / 2);
  return Math.max(Math.floor((left - Math.min(left / 10, RETURN_MAX_MS)) * 1000), 1);
}

/**
 * A token bucket that keeps retries from adding to an overload. When most calls fail, the tokens run out, and retries
 * wait for new ones.
 */
export class RetryQuota {
  #tokens = TOKENS_MAX;
  #countedAt = now();

  take(): boolean {
    this.refund((now() - this.#countedAt) * TOKENS_PER_MS);
    this.#countedAt = now();
    if (this.#tokens < RETRY_TOKENS) return false;
    this.#tokens -= RETRY_TOKENS;
    return true;
  }

  refund(tokens: number): void {
    this.#tokens = Math.min(this.#tokens + tokens, TOKENS_MAX);
  }
}

type Caller = Pick<Scope, "cluster" | "signal" | "ended">;

/** The attempts of one call so far. Decides whether and when the call tries again. */
export class Attempts {
  count = 1;
  /** The addresses that the call has tried, in order. */
  tried: string[] = [];
  /** Why a write may have been applied. */
  doubt: string | undefined;
  /** The round trip to the node of the last attempt, in milliseconds. */
  roundTrip = 0;
  /** How often the call has left a connection that was replaced for its silence. */
  moves = 0;
  /** When the call stops waiting for its turn. */
  readonly lastTurn: number;
  /** Why the call could not read the credentials after its last denial, or "". */
  credentialsProblem = "";
  /** The generation of the credentials that the call has read after a denial. */
  #freshGeneration: number | undefined;
  /** The addresses of the nodes that have denied those credentials. */
  #deniers: string[] | undefined;
  #slow = 0;
  #cost = 0;
  #lastAnswer = "";

  constructor(private readonly caller: Caller, readonly deadline: number, begun = now()) {
    this.lastTurn = begun + WAITING_SHARE * (deadline - begun);
  }

  /** Returns the timeout `ms`, doubled for each attempt that has timed out. */
  stretched(ms: number): number {
    return ms * (1 << Math.min(this.#slow, DOUBLINGS_MAX));
  }

  throwIfEnded(): void {
    const { ended, signal } = this.caller;
    if (signal?.aborted) {
      throw this.error(new Failure("unsent", "CANCELLED", "the call was aborted by its signal"),
        { cause: signal.reason });
    }
    if (ended.aborted) throw this.error(new Failure("unsent", "CANCELLED", CLOSED));
  }

  async pause(ms: number): Promise<void> {
    await sleep(ms, this.caller.signal, this.caller.ended);
    this.throwIfEnded();
  }

  /**
   * Reads the credentials again after a denial. The failure turns into a transient one if they have changed, for which
   * the client replaces the connection `link`, or if another node may accept them. Without a link, the denial is that
   * of the dials. Other failures pass.
   */
  async reconsider(failure: Failure, link: Link | undefined): Promise<Failure> {
    const { cluster } = this.caller, { cause, code, message } = failure;
    if (!isDenial(code)) return failure;
    const generation = await this.#readCredentials();
    if (cluster.renew(link, generation)) {
      return new Failure(cause, "UNAVAILABLE", `${message}; the new credentials are not in use yet`, BUSY_PAUSE_MS);
    }
    if (link) {
      const deniers = this.#deniers ??= [];
      if (!deniers.includes(link.address)) deniers.push(link.address);
      // If the node only refuses the right to this call, and keeps the connection, no node that is away is awaited.
      const awaitsOthers = code === "UNAUTHENTICATED" || !link.isUsable;
      if (awaitsOthers ? cluster.mayAdmit(deniers, generation) : cluster.isConnectedBesides(deniers)) {
        return new Failure(cause, "UNAVAILABLE", `${message}; not all nodes have answered yet`);
      }
    }
    if (!this.credentialsProblem) return failure;
    return new Failure(cause, code, `${message}; the client has kept its last credentials: ${this.credentialsProblem}`);
  }

  /** Returns the generation of the credentials that the call should try. */
  async #readCredentials(): Promise<number> {
    const { cluster: { credentials }, signal, ended } = this.caller;
    // One good reading serves the whole call. Otherwise it would never fail if a provider gives a new token each time.
    if (this.#freshGeneration !== undefined && !this.credentialsProblem) return this.#freshGeneration;
    const { generation } =
      await within(credentials.refresh(), this.deadline - now(), signal, ended) ?? credentials.current;
    if (generation !== this.#freshGeneration) this.#deniers = undefined;
    this.credentialsProblem = credentials.problem;
    return this.#freshGeneration = generation;
  }

  /** Tells a long call that a node has accepted its credentials. A later denial then reads them again. */
  noteAdmitted(): void {
    this.#freshGeneration = undefined;
  }

  /** Pauses before the next attempt, or throws the error of the call. `link` is that of the failed attempt. */
  async retry(ending: Failure, link?: Link): Promise<void> {
    const failure = await this.reconsider(ending, link);
    this.throwIfEnded();
    if (link?.silenced.aborted) this.moves++;
    let deadline = this.deadline;
    if (failure.cause === "refused" || failure.cause === "failed") {
      // Retry only if there is time for the next attempt's answer. Otherwise the caller would get a timeout in place of
      // this more useful error.
      deadline -= 2 * this.roundTrip;
      this.#lastAnswer = failure.message;
    }
    const pause = this.#pauseAfter(failure, deadline - now());
    // If the time ends before all nodes have been asked, their denial is the more useful error.
    if (pause === undefined) throw this.error(this.#deniers && isTransient(failure.code) ? ending : failure);
    await this.pause(pause);
    // A retry costs tokens only if the failed attempt made the cluster work. The first failover is free.
    const isFree = !failure.mayHaveRun || failure.code === "RESOURCE_EXHAUSTED" ||
      (this.count === 1 && failure.cause !== "failed");
    while (!isFree && !this.caller.cluster.quota.take()) {
      const wait = QUOTA_PAUSE_MS * (0.5 + Math.random());
      if (now() + wait + ATTEMPT_MIN_MS >= deadline) throw this.error(failure);
      await this.pause(wait);
    }
    this.#cost = isFree ? 0 : RETRY_TOKENS;
    this.count++;
    if (failure.code === "DEADLINE_EXCEEDED") this.#slow++;
  }

  #pauseAfter({ cause, code, retryAfterMs, validForMs }: Failure, left: number): number | undefined {
    const isDiskFull = code === "RESOURCE_EXHAUSTED" && retryAfterMs === 0;
    if (!isTransient(code) || (isDiskFull && this.count >= FULL_DISKS_MAX)) return undefined;
    if (code === "DEADLINE_EXCEEDED" && left < RETURN_MAX_MS) return undefined;
    if (cause === "queued" && now() + retryAfterMs >= this.lastTurn) return undefined;
    const longest = { unsent: UNSENT_BACKOFF_MAX_MS, failed: BACKOFF_MAX_MS, silent: 0, queued: 0,
      lost: this.count === 1 ? 0 : BACKOFF_MAX_MS,
      refused: this.count < REFUSALS_BEFORE_PAUSE ? 0 : REFUSED_BACKOFF_MAX_MS }[cause];
    const backoff = Math.random() * Math.min(BACKOFF_FIRST_MS << Math.min(this.count - 1, DOUBLINGS_MAX), longest);
    const pause = Math.max(Math.min(Math.max(backoff, retryAfterMs), left / 2), validForMs);
    return left - pause >= ATTEMPT_MIN_MS ? pause : undefined;
  }

  succeed(): void {
    this.caller.cluster.quota.refund(1 + 2 * this.#cost);
  }

  error(failure: Failure, options?: { cause: unknown }): HengeError {
    let message = failure.message;
    const answer = this.#lastAnswer;
    if (failure.cause === "silent" && answer && answer !== this.doubt) message += `; before that: ${answer}`;
    if (this.count > 1) message += ` (tried ${this.count} times)`;
    const { code, failedItem } = failure;
    if (this.doubt === undefined) return blaming(new NotAppliedError(code, message, options), failedItem);
    const before = this.doubt === failure.message ? "" : `${this.doubt}; then: `;
    message = `the write may have been applied: ${before}${message}`;
    return blaming(new OutcomeUnknownError(code, message, options), failedItem);
  }
}
