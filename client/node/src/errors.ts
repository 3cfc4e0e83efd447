// The errors. A write that fails rejects with NotAppliedError or OutcomeUnknownError.

const CODES = ["OK", "CANCELLED", "UNKNOWN", "INVALID_ARGUMENT", "DEADLINE_EXCEEDED", "NOT_FOUND", "ALREADY_EXISTS",
  "PERMISSION_DENIED", "RESOURCE_EXHAUSTED", "FAILED_PRECONDITION", "ABORTED", "OUT_OF_RANGE", "UNIMPLEMENTED",
  "INTERNAL", "UNAVAILABLE", "DATA_LOSS", "UNAUTHENTICATED"] as const;

/** The name of a google.rpc.Code, as docs/reference/errors.md explains it. */
export type Code = (typeof CODES)[number];

export const codeOf = (number: number): Code => CODES[number] ?? "UNKNOWN";

/** Returns whether a call that failed with this code may succeed a moment later. */
export const isTransient = (code: Code): boolean =>
  code === "UNAVAILABLE" || code === "DEADLINE_EXCEEDED" || code === "RESOURCE_EXHAUSTED";

/** Returns whether a node has refused the client's credentials, or their rights. */
export const isDenial = (code: Code): boolean => code === "UNAUTHENTICATED" || code === "PERMISSION_DENIED";

/** How far the count or the delete of a range has come. */
export interface RangeProgress {
  /** The keys that the call has counted or deleted. A delete misses those of a step without an answer. */
  count: number;
  /** Pass it as the option `cursor` of the same call, to go on from there. */
  cursor: Buffer;
}

/** The base of all errors of Henge. */
export class HengeError extends Error {
  /** The index of the item for which `transact` was refused, if a single item was the reason. */
  declare failedItem?: number;
  /** How far `countRange` or `deleteRange` has come, unless the call was refused before it began. */
  declare progress?: RangeProgress;

  constructor(readonly code: Code, message: string, options?: { cause?: unknown }) {
    super(message, options);
    this.name = new.target.name;
  }
}

/** The call has changed nothing, and never will. */
export class NotAppliedError extends HengeError {}

/** The write may have taken effect, or may yet. Read the key to find out. */
export class OutcomeUnknownError extends HengeError {}

/**
 * The key has changed, or another client has the lock. In a linearizable bucket, `value` and `version` hold the key's
 * current state.
 */
export class ConditionFailedError extends NotAppliedError {
  constructor(message: string, readonly value?: Buffer, readonly version = 0n) {
    super("ABORTED", message);
  }
}

/** Some keys of a batch have failed. `results` has the result or the error of each, in the order of the keys. */
export class BatchError extends HengeError {
  constructor(first: HengeError, readonly results: PromiseSettledResult<unknown>[]) {
    super(first.code, `the batch has failed in whole or in part, see .results: ${first.message}`, { cause: first });
  }
}

/** One value was asked for, and the key has several. */
export class ConflictError extends HengeError {}

/** The lock ended before its release. Another client may have had it meanwhile. */
export class LockLostError extends HengeError {}

/** A Redis command has answered with an error, such as WRONGTYPE. */
export class CommandError extends HengeError {}

// A bundler may rename the classes, but programs compare `error.name`.
for (const [name, kind] of Object.entries({ HengeError, NotAppliedError, OutcomeUnknownError, ConditionFailedError,
  BatchError, ConflictError, LockLostError, CommandError })) {
  Object.defineProperty(kind, "name", { value: name });
}

/** Returns the message of anything that was thrown, which need not be an instance of Error. */
export function messageOf(error: unknown): string {
  if (typeof error !== "object" || error === null) return String(error);
  return "message" in error && typeof error.message === "string" ? error.message : "an object without a message";
}

/** Returns the promise, whose rejection no longer ends the process if nobody awaits it. */
export function mayBeIgnored<T>(promise: Promise<T>): Promise<T> {
  promise.catch(() => undefined);
  return promise;
}

export const invalid = (message: string, options?: { cause: unknown }): NotAppliedError =>
  new NotAppliedError("INVALID_ARGUMENT", message, options);

/** Returns the error, which now names the item at this position, counted from 1. The position 0 stands for none. */
export function blaming<E extends HengeError>(error: E, position: number): E {
  if (position > 0) error.failedItem = position - 1;
  return error;
}

export const isRefusal = (error: unknown, code: Code): error is NotAppliedError =>
  error instanceof NotAppliedError && error.code === code;
