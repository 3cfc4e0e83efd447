// Counts or deletes a range. A node does one step, and tells where the next one begins.
import type { Work } from "./calls.js";
import type { Bytes } from "./checks.js";
import { HengeError, invalid, NotAppliedError, OutcomeUnknownError, type RangeProgress } from "./errors.js";
import { CLOSED } from "./lifetime.js";
import { Op, type Reply } from "./messages.js";
import type { RangeLoopOptions } from "./options.js";
import { rangeRequest } from "./pages.js";
import { Call, factsOf } from "./request.js";
import type { Scope } from "./scope.js";
import { now, sleep } from "./time.js";

async function step(scope: Scope, call: Call): Promise<Reply> {
  // The close would break off a further step, whose keys could then not be counted.
  if (scope.cluster.life.closing.aborted) throw new NotAppliedError("CANCELLED", CLOSED);
  try {
    return await call.send();
  } catch (error) {
    // A node that began the step after the end of the call would delete what the program writes next.
    await sleep(call.lateUntil - now(), scope.signal, scope.ended);
    throw error;
  }
}

function withProgress(error: HengeError, progress: RangeProgress, hasDeleted: boolean): HengeError {
  if (!hasDeleted) return Object.assign(error, { progress });
  const message = `at least ${progress.count} keys of the range are deleted, so go on from .progress.cursor`;
  const options = "cause" in error ? { cause: error.cause } : undefined;
  return Object.assign(new OutcomeUnknownError(error.code, `${message}: ${error.message}`, options), { progress });
}

/** Checks and copies the arguments, and returns the work of all steps. `op` is Op.COUNT_RANGE or Op.DELETE_RANGE. */
export function rangeLoop(op: number, given: Bytes, options: RangeLoopOptions): Work<number> {
  const { prefix, start, end, cursor } = rangeRequest(given, options), { onPartial } = options;
  if (options.end?.length === 0) {
    throw invalid("the end is empty, which would select all keys from the start on: give a whole key, or leave it out");
  }
  const deletes = op === Op.DELETE_RANGE;
  return async (scope) => {
    if (deletes && scope.sites) throw invalid("deleteRange can't wait for other sites: give sites: 0");
    const progress = { count: 0, cursor };
    for (let hasDeleted = false; ;) {
      const call = new Call(scope, op, prefix, { range: { start, end, cursor: progress.cursor } });
      let reply: Reply;
      try {
        reply = await step(scope, call);
      } catch (error) {
        throw error instanceof HengeError ? withProgress(error, progress, hasDeleted) : error;
      }
      // An attempt without an answer may have deleted keys that no reply counts.
      hasDeleted ||= deletes && (reply.number > 0n || call.attempts.doubt !== undefined);
      progress.count += Number(reply.number);
      progress.cursor = reply.cursor;
      if (factsOf(reply).partial) onPartial?.(factsOf(reply));
      if (reply.done) return progress.count;
    }
  };
}
