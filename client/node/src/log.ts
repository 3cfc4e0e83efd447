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
  const writer = (level: keyof Logger) => (line: string): void => {
    try {
      logger[level](`henge: ${line}`);
    } catch (error) {
      // Most lines come from background work, where an error would end the process.
      debug("the logger has failed: %s", error);
    }
  };
  return { info: writer("info"), warn: writer("warn") };
}
