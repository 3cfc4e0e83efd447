// Transactions in typed buckets. The node decides which ones it takes; this module only refuses what it can't send.
import type { Work } from "./calls.js";
import * as checks from "./checks.js";
import type { Bytes } from "./checks.js";
import { blaming, HengeError, invalid } from "./errors.js";
import { sizeOfItems } from "./link.js";
import { type Facts, Item, ItemKind, Op } from "./messages.js";
import { Call, factsOf } from "./request.js";

const BYTES_MAX = 4 << 20;
// A node refuses over 100 items. Far more could make a frame too large with their encoding alone, which would end the
// stream that all calls share.
const SENDABLE_ITEMS_MAX = 1 << 16;

/** The key has no value, or nobody has written it since the read or write that has returned `context`. */
export type ItemCondition = { absent: true } | { context: Uint8Array };

/**
 * What a transaction does with one key. A check changes nothing: only its condition counts. `ttlMs` is as for `put`
 * and `increment`, and `by` is 1 by default.
 */
export type TransactItem =
  { op: "put"; key: Bytes; value: Bytes; ttlMs?: number; condition?: ItemCondition } |
  { op: "increment"; key: Bytes; by?: bigint | number; ttlMs?: number; condition?: ItemCondition } |
  { op: "delete" | "check"; key: Bytes; condition?: ItemCondition };

/** The result of a transaction that the quorum has on disk. */
export interface TransactReceipt {
  /** For each item, the context for the next write of its key, and the sum of an increment, or else 0n. */
  items: { context: Buffer; number: bigint }[];
  facts: Facts;
}

const COMMON_FIELDS = ["op", "key", "condition"];

function effectOf(item: TransactItem): Partial<Item> {
  switch (item.op) {
    case "put":
      checks.names(item, COMMON_FIELDS, ["value", "ttlMs"]);
      return { kind: ItemKind.PUT, value: checks.bytes(item.value, "value"), ttlMs: checks.ttl(item.ttlMs) };
    case "increment":
      checks.names(item, COMMON_FIELDS, ["by", "ttlMs"]);
      return { kind: ItemKind.INCREMENT, delta: item.by === undefined ? 1n : checks.delta(item.by),
        ttlMs: checks.ttl(item.ttlMs) };
    case "delete": case "check":
      checks.names(item, COMMON_FIELDS);
      return { kind: item.op === "delete" ? ItemKind.DELETE : ItemKind.CHECK };
    default:
      throw invalid('it has no known op: give "put", "delete", "increment" or "check"');
  }
}

function conditionOf(condition: ItemCondition | undefined): Partial<Item> {
  if (condition === undefined) return {};
  const given = Object(condition) as Record<string, unknown>, names = Object.keys(given).join();
  if (names === "context") return { ifUnchanged: checks.bytes(given.context, "context") };
  if (names === "absent" && given.absent === true) return { ifAbsent: true };
  throw invalid("it has no known condition: give { absent: true } or { context }");
}

function messageOf(given: unknown, index: number): Item {
  const item = Object(given) as TransactItem;
  try {
    return { ...Item.empty(), ...effectOf(item), key: checks.key(item.key), ...conditionOf(item.condition) };
  } catch (error) {
    if (!(error instanceof HengeError)) throw error;
    throw blaming(invalid(`the item at index ${index} is wrong: ${error.message}`), index + 1);
  }
}

/** Checks and copies the items, and returns the work of their transaction. */
export function transact(given: Iterable<TransactItem>): Work<TransactReceipt> {
  const listed = checks.list(given, "items");
  const items = listed.length <= SENDABLE_ITEMS_MAX ? listed.map(messageOf) : [], [first] = items;
  if (!first) throw invalid(`the transaction has ${listed.length} items: give 1 to 100`);
  const bytes = sizeOfItems(items);
  if (bytes > BYTES_MAX) {
    throw invalid(`the transaction has ${bytes} bytes of keys, values and contexts, and a node takes at most 4 MiB: ` +
      "split it");
  }
  return async (scope) => {
    const reply = await new Call(scope, Op.TRANSACT, first.key, { items }).send();
    return { items: reply.results.map(({ context, number }) => ({ context, number })), facts: factsOf(reply) };
  };
}
