// The client's log. Its lines name addresses and buckets, but no key, value or token.
import { debuglog } from "node:util";
import * as checks from "./checks.js";
import type { Logger } from "./options.js";

/** Returns a logger that never throws. Without one of the program, it writes to stderr if NODE_DEBUG names henge. */
export function logOf(given: Logger | undefined): Logger {
  const debug = debuglog("henge");
  const toStderr = (line: string): void => { debug("%s", line); };
  const logger = given ?? { info: toStderr, warn: toStderr };
  checks.methods(logger, "logger", ["info", "warn"]);
  // Most lines come from background work, where an error would end the process.
  const noteFailure = (error: unknown): void => { debug("the logger has failed: %s", error); };
  const writer = (level: keyof Logger) => (line: string): void => {
    try {
      // An async function fits the type Logger, too.
      const sink: Record<keyof Logger, (line: string) => unknown> = logger;
      Promise.resolve(sink[level](`henge: ${line}`)).catch(noteFailure);
    } catch (error) {
      noteFailure(error);
    }
  };
  return { info: writer("info"), warn: writer("warn") };
}
