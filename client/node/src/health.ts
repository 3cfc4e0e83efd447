// What the client knows about the speed and the failures of one node. The rules are those of the C++ SDK.
import { Op, type Request } from "./messages.js";
import { now } from "./time.js";

// A measuring window ends once it has lasted this long and has this many answers.
const WINDOW_MS = 400, WINDOW_ANSWERS_MIN = 2;
const MARGIN_MS = 5;
// An answer has a weight of 1/USUAL_PARTS in the moving average, and is capped at OUTLIER_FACTOR times that average.
const USUAL_PARTS = 8, OUTLIER_FACTOR = 4;
const MEMORY_MS = 60_000; // Measurements expire after this time, because the node may have become quick.
const CALLS_PER_TRIAL = 32, LATENCIES_PER_TRIAL = 10, TRIAL_PAUSE_MAX_MS = 2000;
const AVOID_MS = 100, FAILURES_TO_SUSPECT = 3;
const ROUND_TRIP_MAX_MS = 500; // The cap on estimates. Slower answers are due to the node's work, not its distance.
const VALID_MIN_MS = 20, VALID_ANSWERS = 4, VALID_MS_PER_CALL = 0.25, VALID_MS_PER_BYTE = 0.001;
export const VALID_MAX_MS = 500;
export const SUSPECT_INTERVAL_MS = 1000;
export const SUSPECT_PATIENCE_MS = 100;

/**
 * Tracks a node's shortest answer time in the last one or two time windows. With the minimum, one slow key doesn't make
 * the node look slow, and one quick answer makes the node count as quick again.
 */
export class Latency {
  /** The shortest recent answer time in milliseconds, or 0 until the first window has ended. */
  shortest = 0;
  #usual = 0;
  #previousMin = 0;
  #window = { min: 0, began: 0, answers: 0 };
  #answeredAt = -Infinity;
  #triedAt = -Infinity;
  #avoided = 0;

  note(took: number, at: number): void {
    const usual = this.#usual, window = this.#window;
    this.#usual = usual ? usual + (Math.min(took, OUTLIER_FACTOR * usual + MARGIN_MS) - usual) / USUAL_PARTS : took;
    if (window.answers++ === 0) [window.began, window.min] = [at - took, took];
    window.min = Math.min(window.min, took);
    if (window.answers >= WINDOW_ANSWERS_MIN && at - window.began >= WINDOW_MS) {
      [this.#previousMin, window.answers] = [window.min, 0];
    }
    this.shortest = Math.min(this.#previousMin, window.min);
    this.#answeredAt = at;
  }

  /** Whether the latency is so low that no other node can be much quicker. */
  get isQuick(): boolean {
    return this.shortest <= MARGIN_MS;
  }

  /**
   * Returns whether calls should prefer the other node. A node without recent answers counts as quick, so that calls go
   * there and measure it.
   */
  isMuchSlowerThan(other: Latency, at: number): boolean {
    const usual = at - other.#answeredAt < MEMORY_MS ? Math.max(other.#usual, other.shortest) : 0;
    return this.shortest > 2 * usual + MARGIN_MS;
  }

  /**
   * Counts a call that would avoid this node for being slow. Returns true if it should go here anyway, to measure the
   * node again.
   */
  takeTrial(at: number): boolean {
    const pause = Math.min(LATENCIES_PER_TRIAL * this.shortest, TRIAL_PAUSE_MAX_MS);
    if (++this.#avoided < CALLS_PER_TRIAL || at - this.#triedAt < pause) return false;
    [this.#avoided, this.#triedAt] = [0, at];
    return true;
  }
}

export const isRead = (op: number): boolean => op === Op.GET || op === Op.GET_MANY || op === Op.COUNT_RANGE;

export type Routed = Pick<Request, "op" | "key" | "ifUnchanged" | "sites">;

export class Health {
  servedAt = -Infinity;
  avoidUntil = 0;
  /** True if the node is suspected to be down. It then gets only one trial call every SUSPECT_INTERVAL_MS. */
  isSuspect = false;
  greetingTook = 0;
  readonly reads = new Latency();
  readonly #writes = new Latency();
  #failures = 0;
  #usualReplace = 0;

  /**
   * Returns the latency (of reads or of writes) that decides whether the request skips this node as slow. Returns
   * undefined if the request must go to the key's first owner, however slow that owner is.
   */
  latencyOf({ op, ifUnchanged, sites }: Routed): Latency | undefined {
    if (isRead(op)) return this.reads;
    // These requests stay with the first owner. Conditional writes at two owners would compete for the key's lease.
    // Lock requests and writes that wait for other sites are slow at any node, so another node would not help.
    return ifUnchanged || sites > 0 || op === Op.RENEW || op === Op.UNLOCK ? undefined : this.#writes;
  }

  get roundTrip(): number {
    const reads = this.reads.shortest, writes = this.#writes.shortest;
    return Math.min(Math.min(reads, writes) || reads || writes || this.greetingTook, ROUND_TRIP_MAX_MS);
  }

  /**
   * Returns the milliseconds within which the node must begin the first attempt of a replacing write (a write that
   * overwrites all values of its key). After a lost connection, the retry may have to wait that long.
   */
  replaceValidity(bytes: number, callsAhead: number): number {
    if (!this.#usualReplace) return VALID_MAX_MS;
    const waiting = Math.max(VALID_MIN_MS, VALID_ANSWERS * this.#usualReplace, VALID_MS_PER_CALL * callsAhead);
    return Math.min(waiting + VALID_MS_PER_BYTE * bytes, VALID_MAX_MS);
  }

  noteReplace(took: number): void {
    this.#usualReplace += this.#usualReplace ? (took - this.#usualReplace) / USUAL_PARTS : took;
  }

  noteServed(at = now()): void {
    this.servedAt = at;
    this.#failures = 0;
    if (this.isSuspect) [this.isSuspect, this.avoidUntil] = [false, 0];
  }

  noteRefusal(): void {
    this.avoidUntil = Math.max(this.avoidUntil, now() + AVOID_MS);
  }

  /**
   * Counts a failed call. The node is suspected to be down only after several failures, because a single failure may be
   * due to the call's key.
   */
  noteFailure(patience: number): void {
    if (++this.#failures >= FAILURES_TO_SUSPECT) this.noteSilence(patience);
  }

  noteSilence(patience: number): void {
    if (this.servedAt + patience <= now()) [this.isSuspect, this.avoidUntil] = [true, now() + SUSPECT_INTERVAL_MS];
  }
}
