// Limits the number of requests in flight. Without a limit, the timers and retries of a large burst would leave the
// event loop no time to send the requests.
import { now, onAbort } from "./time.js";

export const IN_FLIGHT_MAX = 1024;
const BYTES_MAX = 32 << 20;

interface Waiter { bytes: number; wake: ((hasTurn: boolean) => void) | undefined; next?: Waiter }

export class InFlight {
  #calls = 0;
  #bytes = 0;
  #first: Waiter | undefined;
  #last: Waiter | undefined;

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

  awaitTurn(bytes: number, deadline: number, signal?: AbortSignal): Promise<boolean> {
    return new Promise((resolve) => {
      const waiter: Waiter = { bytes, wake: (hasTurn) => {
        clearTimeout(timer);
        unlisten?.();
        waiter.wake = undefined;
        resolve(hasTurn);
      } };
      const giveUp = (): void => waiter.wake?.(false);
      const timer = setTimeout(giveUp, Math.max(Math.round(deadline - now()), 1)), unlisten = onAbort(signal, giveUp);
      if (this.#first && this.#last) this.#last = this.#last.next = waiter;
      else this.#first = this.#last = waiter;
    });
  }

  leave(bytes: number): void {
    this.#calls--;
    this.#bytes -= bytes;
    for (; this.#first && (!this.#first.wake || this.#admit(this.#first.bytes)); this.#first = this.#first.next) {
      this.#first.wake?.(true);
    }
  }
}
