// Notices that a connection owes an answer, and shows no life.
import { afterInput, now } from "./time.js";

// After the first period of silence the link sends a probe. After the second, that has gone unanswered too.
const PERIODS_UNTIL_LOST = 2;

// On a slow network, requests need time for their way: a second for so many bytes, up to a bound.
const SLOW_BYTES_PER_MS = (256 << 10) / 1000, WAY_MAX_MS = 4000;

/** A request whose answer is missing. */
export interface Debt {
  readonly bytes: number;
  /** How often its call has left a silent connection. Each time doubles the period, so a large reply arrives. */
  readonly moves: number;
}

export interface Debtor {
  owesAnswer(): boolean;
  debts(): Debt[];
  onChange(): void;
}

export class Pulse {
  /** When the node has last sent anything. */
  heardAt = now();
  #silentPeriods = 0;
  /** When the present period began, or undefined if the node owes nothing. */
  #owedSince: number | undefined;
  #timer: NodeJS.Timeout | undefined;
  #isStopped = false;

  constructor(private readonly failoverMs: number, private readonly link: Debtor) {}

  get isSilent(): boolean {
    return this.#silentPeriods > 0;
  }

  get isLost(): boolean {
    return this.#silentPeriods >= PERIODS_UNTIL_LOST;
  }

  /** Notes a request that a healthy node answers soon. It counts even if its caller gives up before the period ends. */
  expect(): void {
    if (this.#isStopped || this.isLost) return;
    this.#owedSince ??= now();
    this.#timer ??= afterInput(this.#look, this.#owedSince + this.failoverMs - now());
  }

  hear(): void {
    const wasSilent = this.isSilent;
    this.heardAt = now();
    this.#silentPeriods = 0;
    this.#owedSince = undefined;
    if (this.link.owesAnswer()) this.expect();
    if (wasSilent) this.link.onChange();
  }

  stop(): void {
    this.#isStopped = true;
    clearTimeout(this.#timer);
  }

  #periodMs(): number {
    let bytes = 0, moves = 0;
    for (const debt of this.link.debts()) {
      bytes += debt.bytes;
      moves = Math.max(moves, debt.moves);
    }
    return this.failoverMs * 2 ** moves + Math.min(bytes / SLOW_BYTES_PER_MS, WAY_MAX_MS);
  }

  readonly #look = (): void => {
    this.#timer = undefined;
    if (this.#isStopped || this.#owedSince === undefined) return;
    const left = this.#owedSince + this.#periodMs() - now();
    if (left > 0) {
      this.#timer = afterInput(this.#look, Math.min(left, this.failoverMs));
      return;
    }
    this.#owedSince = now();
    this.#silentPeriods++;
    this.link.onChange();
    this.expect();
  };
}
