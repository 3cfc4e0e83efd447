// The clock, and waits that an AbortSignal can end early.
import { performance } from "node:perf_hooks";
import { TIMER_MAX_MS } from "./checks.js";

export type Signals = readonly (AbortSignal | undefined)[];

/** The listeners of one signal. They share one event listener, since Node.js searches them all to add another. */
class Listeners extends Set<() => void> {
  readonly callAll = (): void => {
    for (const listener of this) listener();
  };
}

const listenersOf = new WeakMap<AbortSignal, Listeners>();

export const now = (): number => performance.now();

export const isAnyAborted = (signals: Signals): boolean => signals.some((signal) => signal?.aborted);

/** Calls the listener when the signal is aborted, and returns a function that removes the listener. */
export function onAbort(signal: AbortSignal | undefined, listener: () => void): (() => void) | undefined {
  if (!signal) return undefined;
  const all = listenersOf.get(signal) ?? new Listeners();
  if (all.size === 0) {
    listenersOf.set(signal, all);
    signal.addEventListener("abort", all.callAll);
  }
  all.add(listener);
  return () => {
    // Node.js keeps a signal of AbortSignal.any() or AbortSignal.timeout() in memory while it has an event listener.
    if (all.delete(listener) && all.size === 0) signal.removeEventListener("abort", all.callAll);
  };
}

/** Calls the listener when any of the signals is aborted, and returns a function that removes the listener. */
export function onAnyAbort(signals: Signals, listener: () => void): () => void {
  const removers = signals.map((signal) => onAbort(signal, listener));
  return () => {
    for (const remove of removers) remove?.();
  };
}

/** Returns a delay that setTimeout() can take. */
export const timerMs = (ms: number): number => Math.min(Math.max(Math.ceil(ms), 1), TIMER_MAX_MS);

/**
 * Sets a timer for the absence of an answer. After a busy turn of the event loop, or a freeze of the process, timers
 * fire before waiting replies are read. So `look` runs only after the loop's I/O phase, and may run once more after
 * clearTimeout().
 */
export const afterInput = (look: () => void, ms: number): NodeJS.Timeout =>
  setTimeout(() => setImmediate(look), timerMs(ms));

/** Waits for `ms` milliseconds. Resolves early, without an error, once one of the signals is aborted. */
export function sleep(ms: number, ...signals: Signals): Promise<void> {
  if (ms <= 0 || isAnyAborted(signals)) return Promise.resolve();
  return new Promise((resolve) => {
    const wake = (): void => {
      clearTimeout(timer);
      unlisten();
      resolve();
    };
    const timer = setTimeout(wake, timerMs(ms + 1)); // A timer may be a millisecond early.
    const unlisten = onAnyAbort(signals, wake);
  });
}

/**
 * Waits for an answer, whose promise must not reject. Resolves to undefined after `ms` milliseconds, or once one of the
 * signals is aborted.
 */
export function within<T>(answer: Promise<T>, ms: number, ...signals: Signals): Promise<T | undefined> {
  if (isAnyAborted(signals)) return Promise.resolve(undefined);
  return new Promise((resolve) => {
    const finish = (value?: T): void => {
      clearTimeout(timer);
      unlisten();
      resolve(value);
    };
    const timer = afterInput(finish, ms);
    const unlisten = onAnyAbort(signals, finish);
    void answer.then(finish);
  });
}
