// Limits the number of requests in flight. Without a limit, the timers and retries of a large burst would leave the
// event loop no time to send the requests.
import { isAnyAborted, now, onAnyAbort, type Signals, timerMs } from "./time.js";

export const IN_FLIGHT_MAX = 1024;
const BYTES_MAX = 32 << 20;
// The waiters that fail in one turn of the event loop. If all late calls of a burst failed at once, their errors would
// keep the loop from sending the requests of those that still have time.
const FAILURES_PER_TURN = 256;

interface Waiter {
  readonly bytes: number;
  readonly until: number;
  /** Undefined once the wait is over. */
  wake: ((hasTurn: boolean) => void) | undefined;
  next?: Waiter;
}

export class InFlight {
  #calls = 0;
  #bytes = 0;
  #first: Waiter | undefined;
  #last: Waiter | undefined;
  /** Each of these fails a waiter whose wait is over. */
  readonly #failures: (() => void)[] = [];

  constructor(readonly callsMax: number) {}

  #admit(bytes: number): boolean {
    if (this.#calls >= this.callsMax || this.#bytes + bytes > BYTES_MAX) return false;
    this.#calls++;
    this.#bytes += bytes;
    return true;
  }

  /**
   * Admits a call if it need not wait. If this method or `awaitTurn` gives true, the caller must call `leave` later.
   */
  enter(bytes: number): boolean {
    return !this.#first && this.#admit(bytes);
  }

  /** Waits after `enter` has failed. Gives false at the time `until`, or once one of the signals is aborted. */
  awaitTurn(bytes: number, until: number, ...signals: Signals): Promise<boolean> {
    if (isAnyAborted(signals)) return Promise.resolve(false);
    return new Promise((resolve) => {
      const waiter: Waiter = { bytes, until, wake: (hasTurn) => {
        clearTimeout(timer);
        unlisten();
        waiter.wake = undefined;
        if (hasTurn) resolve(true);
        else if (this.#failures.push(() => { resolve(false); }) === 1) setImmediate(this.#failSome);
      } };
      const giveUp = (): void => {
        waiter.wake?.(false);
        this.#admitWaiters();
      };
      const timer = setTimeout(giveUp, timerMs(until - now() + 1)), unlisten = onAnyAbort(signals, giveUp);
      if (this.#first && this.#last) this.#last = this.#last.next = waiter;
      else this.#first = this.#last = waiter;
    });
  }

  leave(bytes: number): void {
    this.#calls--;
    this.#bytes -= bytes;
    this.#admitWaiters();
  }

  readonly #failSome = (): void => {
    for (const fail of this.#failures.splice(0, FAILURES_PER_TURN)) fail();
    if (this.#failures.length > 0) setImmediate(this.#failSome);
  };

  #admitWaiters(): void {
    for (; this.#first; this.#first = this.#first.next) {
      const { wake, bytes, until } = this.#first;
      if (!wake) continue;
      // The timer of a waiter is late if the event loop is busy.
      const isLate = now() >= until;
      if (!isLate && !this.#admit(bytes)) return;
      wake(!isLate);
    }
  }
}
