// What surrounds each call of the program: the hook, the count that `close` waits for, and the first connection.
import { invalid, mayBeIgnored, NotAppliedError } from "./errors.js";
import { CLOSED } from "./lifetime.js";
import type { CallInfo, Hook, Operation } from "./options.js";
import { ATTEMPT_MIN_MS, Attempts } from "./retry.js";
import { bucketName, commandBucket, type Scope } from "./scope.js";
import { now, sleep } from "./time.js";

export type Work<T> = (scope: Scope) => Promise<T>;
/**
 * Checks and copies the arguments of a call, and returns its work. It runs at once, because the caller may change the
 * arguments while the hook delays the work.
 */
export type Plan<T> = () => Work<T>;

/** Returns the work that calls `step` with these arguments. */
export const bound = <A extends unknown[], T>(step: (scope: Scope, ...given: A) => Promise<T>, ...given: A): Work<T> =>
  (scope) => step(scope, ...given);

async function hooked<T>(hook: Hook, call: CallInfo, scope: Scope, work: Work<T>): Promise<T> {
  let outcome: Promise<T> | undefined, isOver = false;
  const begin = async (): Promise<T> => {
    if (isOver) throw invalid("the hook has called next() after its own end: return next() from the hook");
    return await work(scope);
  };
  try {
    await hook(call, () => outcome ??= mayBeIgnored(begin()));
  } finally {
    isOver = true;
  }
  if (!outcome) throw invalid("the hook has not called next(), so the call was not made: return next() from the hook");
  return outcome;
}

/** The error of a plan becomes that of its work, so that the hook sees it. */
function workOf<T>(plan: Plan<T>): Work<T> {
  try {
    return plan();
  } catch (error) {
    const refusal = error as Error;
    return () => Promise.reject(refusal);
  }
}

function refuse(): Promise<never> {
  return Promise.reject(new NotAppliedError("CANCELLED", CLOSED));
}

export async function runEvenIfClosing<T>(scope: Scope, operation: Operation, work: Work<T>): Promise<T> {
  const { life, hook } = scope.cluster;
  life.beginCall();
  try {
    if (!hook) return await work(scope);
    const bucket = operation === "execute" ? commandBucket(scope) : bucketName(scope);
    return await hooked(hook, { operation, bucket }, scope, work);
  } finally {
    life.endCall();
  }
}

/** Runs the plan's work as one call. Its steps go on while the client closes. */
export const run = <T>(scope: Scope, operation: Operation, plan: Plan<T>): Promise<T> =>
  runEvenIfClosing(scope, operation, scope.cluster.life.closing.aborted ? refuse : workOf(plan));

/**
 * Waits for the client's first connection, for a call that must know the ring before it begins. Returns the scope with
 * the time that is left.
 */
export async function onceConnected(scope: Scope): Promise<Scope> {
  const { cluster, timeoutMs, signal, ended } = scope, attempts = new Attempts(scope, now() + timeoutMs);
  await sleep(Math.max(attempts.lastTurn - now(), ATTEMPT_MIN_MS), signal, ended, cluster.answered);
  while (!cluster.hasConnected) await attempts.retry(cluster.whyNone());
  return { ...scope, timeoutMs: attempts.deadline - now() };
}
