// The Node.js client of Henge. docs/reference/sdks/node.md is its guide.
export type { Bytes } from "./checks.js";
export { type Client, connect } from "./client.js";
export type { CommandResult, Word } from "./commands.js";
export { BatchError, type Code, CommandError, ConditionFailedError, ConflictError, HengeError, LockLostError,
  NotAppliedError, OutcomeUnknownError } from "./errors.js";
export type { Lock } from "./lock.js";
export type { Facts } from "./messages.js";
export type * from "./options.js";
export type { Entry, Item, Read, Receipt } from "./results.js";
export { DELETE, KEEP, type Updater } from "./update.js";
