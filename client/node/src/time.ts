// The clock, and waits that an AbortSignal can end early.
import { performance } from "node:perf_hooks";
import { TIMER_MAX_MS } from "./checks.js";

const listeners = new WeakMap<AbortSignal, Set<() => void>>();

export const now = (): number => performance.now();

/**
 * Calls the listener when the signal is aborted, and returns a function that removes the listener. All listeners of a
 * signal share one event listener, since Node.js warns of more than ten.
 */
export function onAbort(signal: AbortSignal | undefined, listener: () => void): (() => void) | undefined {
  if (!signal) return undefined;
  const all = listeners.get(signal) ?? new Set();
  if (!listeners.has(signal)) {
    listeners.set(signal, all);
    signal.addEventListener("abort", () => { for (const one of all) one(); }, { once: true });
  }
  all.add(listener);
  return () => all.delete(listener);
}

/** Waits for `ms` milliseconds. Resolves early, without an error, once one of the signals is aborted. */
export function sleep(ms: number, ...signals: (AbortSignal | undefined)[]): Promise<void> {
  if (ms <= 0 || signals.some((signal) => signal?.aborted)) return Promise.resolve();
  return new Promise((resolve) => {
    const wake = (): void => {
      clearTimeout(timer);
      for (const remove of removers) remove?.();
      resolve();
    };
    const timer = setTimeout(wake, Math.min(Math.ceil(ms) + 1, TIMER_MAX_MS)); // A timer may be a millisecond early.
    const removers = signals.map((signal) => onAbort(signal, wake));
  });
}
