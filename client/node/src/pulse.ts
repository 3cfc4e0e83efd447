// Notices that a connection owes an answer, and shows no life.
import { afterInput, now } from "./time.js";

// After the first period of silence the link sends a probe. After the second, that has gone unanswered too.
const PERIODS_UNTIL_LOST = 2;

export class Pulse {
  /** When the node has last sent anything. */
  heardAt = now();
  #silentPeriods = 0;
  /** When the present period began, or undefined if the node owes nothing. */
  #owedSince: number | undefined;
  #timer: NodeJS.Timeout | undefined;
  #isStopped = false;

  constructor(private readonly periodMs: number, private readonly owesAnswer: () => boolean,
    private readonly onChange: () => void) {}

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
    this.#timer ??= afterInput(this.#look, this.#owedSince + this.periodMs - now());
  }

  hear(): void {
    const wasSilent = this.isSilent;
    this.heardAt = now();
    this.#silentPeriods = 0;
    this.#owedSince = undefined;
    if (this.owesAnswer()) this.expect();
    if (wasSilent) this.onChange();
  }

  stop(): void {
    this.#isStopped = true;
    clearTimeout(this.#timer);
  }

  readonly #look = (): void => {
    this.#timer = undefined;
    if (this.#isStopped || this.#owedSince === undefined) return;
    if (now() >= this.#owedSince + this.periodMs) {
      this.#owedSince = now();
      this.#silentPeriods++;
      this.onChange();
    }
    this.expect();
  };
}
