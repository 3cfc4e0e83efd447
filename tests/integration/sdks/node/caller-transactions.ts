// The lines of the caller's protocol for transactions, for batches of one instant, and for ranges in typed buckets.
import { BatchError, type Client, HengeError, type ItemCondition, type Read, type TransactItem } from "henge-client";

/** Turns the word *N into N letters. */
export const expanded = (word: string): string => /^\*\d+$/.test(word) ? "x".repeat(Number(word.slice(1))) : word;

function conditionOf(word: string): ItemCondition | undefined {
  if (!word) return undefined;
  return word === "absent" ? { absent: true } : { context: Buffer.from(word, "hex") };
}

function itemOf(word: string): TransactItem {
  const [op, key, value, ttl, when] = word.split(",");
  const common = { key, condition: conditionOf(when), ...ttl ? { ttlMs: Number(ttl) } : {} };
  if (op === "put") return { op, value: expanded(value), ...common };
  if (op === "increment") return { op, by: BigInt(value), ...common };
  return { op: op === "delete" ? op : "check", ...common };
}

export async function transact(client: Client, words: string[]): Promise<unknown> {
  const { items } = await client.transact(words.map(itemOf));
  return { contexts: items.map(({ context }) => context.toString("hex")),
    numbers: items.map(({ number }) => Number(number)) };
}

export async function readMany(client: Client, keys: string[]): Promise<unknown> {
  const shown = ({ values, context, facts }: Read): unknown =>
    ({ values: values.map(String), context: context.toString("hex"), snapshot: facts.snapshot });
  try {
    return (await client.getMany(keys)).map(shown);
  } catch (error) {
    if (!(error instanceof BatchError)) throw error;
    return error.results.map((end) =>
      end.status === "fulfilled" ? shown(end.value as Read) : { error: (end.reason as HengeError).code });
  }
}

export async function rangeItems(client: Client, prefix: string, keysOnly: boolean): Promise<unknown> {
  const { items, facts } = await client.rangePage(prefix, { keysOnly });
  return { snapshot: facts?.snapshot, partial: facts?.partial, items: items.map((item) => ({ key: item.key.toString(),
    values: item.isKeyOnly ? null : item.values.map(String), context: item.context.toString("hex") })) };
}

export async function loopOverRange(client: Client, method: "countRange" | "deleteRange",
  [prefix, start, end, cursor]: string[]): Promise<unknown> {
  const options = { start, end: end === "" ? undefined : end, cursor: Buffer.from(cursor, "hex") };
  return { count: await client[method](prefix, options), cursor: "" };
}

/** Returns the result of a call that has failed, if the protocol gives it one. */
export function resultOfFailure(name: string, error: unknown): unknown {
  if (!(error instanceof HengeError)) return undefined;
  if (name === "transact") return { item: error.failedItem ?? null };
  return error.progress && { count: error.progress.count, cursor: error.progress.cursor.toString("hex") };
}
