// The Node.js client of Henge. docs/reference/sdks/node.md is its guide.
//
// The package is CommonJS, which both require() and import can load. So a process has one copy of each class.
export type { Bytes } from "./checks.js";
export { type Client, connect, createClient } from "./client.js";
export type { CommandResult, Word } from "./commands.js";
export { BatchError, type Code, CommandError, ConditionFailedError, ConflictError, HengeError, LockLostError,
  NotAppliedError, OutcomeUnknownError, type RangeProgress } from "./errors.js";
export type { Lock } from "./lock.js";
export type { Facts } from "./messages.js";
export type * from "./options.js";
export type { Entry, Item, Leader, Page, Read, Receipt } from "./results.js";
export type { ItemCondition, TransactItem, TransactReceipt } from "./transact.js";
export { type Codec, json, type TypedClient, type TypedGetOptions, type TypedRead,
  type TypedUpdater } from "./typed.js";
export { DELETE, KEEP, type Updater } from "./update.js";
