// The stages in which a client closes, and the calls that it waits for.
import { setImmediate } from "node:timers/promises";
import { sleep, within } from "./time.js";

export const CLOSED = "the client is closed: make a new one";
/** How long a client that closes tries to release its locks. After that they expire with their TTL. */
export const RELEASE_AT_CLOSE_MS = 2000;

export interface Connections {
  /** Ends all waits for an answer, and leaves the connections open. */
  dismissCalls(): void;
  disconnect(): void;
}

export class Lifetime {
  readonly #closing = new AbortController();
  readonly #drained = new AbortController();
  readonly #cancelled = new AbortController();
  readonly #closed = new AbortController();
  /** The first stage. It refuses new calls, and ends watches, waits for locks and blocked commands. */
  readonly closing: AbortSignal = this.#closing.signal;
  /** The second stage. It ends the calls that are left, and the locks begin their release. */
  readonly cancelled: AbortSignal = this.#cancelled.signal;
  /** The last stage. The connections end. */
  readonly closed: AbortSignal = this.#closed.signal;
  readonly #releases = new Set<Promise<unknown>>();
  #calls = 0;
  #end: Promise<void> | undefined;

  constructor(private readonly connections: Connections) {}

  beginCall(): void {
    this.#calls++;
  }

  endCall(): void {
    if (--this.#calls === 0 && this.closing.aborted) this.#drained.abort();
  }

  /** Keeps the connections open until the release of a lock has ended. Its promise must not reject. */
  async releasing<T>(release: Promise<T>): Promise<T> {
    this.#releases.add(release);
    const result = await release;
    this.#releases.delete(release);
    return result;
  }

  /** Closes the client. If several callers do so, the earliest end of their grace periods holds. */
  async close(graceMs: number): Promise<void> {
    this.#closing.abort();
    if (this.#calls > 0) await sleep(graceMs, this.#drained.signal);
    this.#drained.abort();
    await (this.#end ??= this.#finish());
  }

  async #finish(): Promise<void> {
    this.connections.dismissCalls();
    this.#cancelled.abort();
    // In this turn of the event loop, the waiters for locks begin to leave their queues.
    await setImmediate();
    await within(Promise.all(this.#releases), RELEASE_AT_CLOSE_MS);
    this.#closed.abort();
    this.connections.disconnect();
  }
}
