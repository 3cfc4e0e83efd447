// Checks and conversions of arguments. The checks don't rely on the declared types, which JavaScript callers can
// ignore. Nor do they use instanceof, which fails for the objects of another realm, as under Jest.
import { types } from "node:util";
import { invalid, mayBeIgnored } from "./errors.js";

/** A key or value. A string is encoded as UTF-8. An array is copied, so the caller may reuse it at once. */
export type Bytes = string | Uint8Array;

const KEY_BYTES_MAX = 4096;
const VALUE_BYTES_MAX = 1 << 20;
const TTL_MAX_MS = 100 * 365 * 86_400_000;
export const TIMER_MAX_MS = 2 ** 31 - 1; // Node.js fires a longer timer at once.
const ENDPOINT = /^(?:\[[\w:.%]+\]|[\w.-]+):(\d{1,5})$/;
const BUCKET = /^[A-Za-z0-9][\w.-]{0,63}$/;

export function bytes(given: unknown, name: string, least = 0, most = VALUE_BYTES_MAX): Buffer {
  let raw: Buffer;
  if (typeof given === "string") raw = Buffer.from(given);
  else if (types.isUint8Array(given)) raw = Buffer.from(given);
  else throw invalid(`the ${name} is of type ${typeof given}: give a string or a Uint8Array`);
  if (raw.length < least || raw.length > most) {
    throw invalid(`the ${name} has ${raw.length} bytes: give ${least} to ${most}`);
  }
  return raw;
}

export const key = (given: unknown): Buffer => bytes(given, "key", 1, KEY_BYTES_MAX);
export const keyPart = (given: unknown, name: string): Buffer => bytes(given, name, 0, KEY_BYTES_MAX);

export function integer(given: unknown, name: string, least: number, most: number): number {
  if (typeof given === "number" && Number.isInteger(given) && given >= least && given <= most) return given;
  throw invalid(`${name} is the ${typeof given} ${String(given)}: give a whole number from ${least} to ${most}`);
}

export function big(given: unknown, name: string, least: bigint, most: bigint): bigint {
  const number = Number.isSafeInteger(given) ? BigInt(given as number) : given;
  if (typeof number === "bigint" && number >= least && number <= most) return number;
  throw invalid(`${name} is the ${typeof given} ${String(given)}: give a bigint from ${least} to ${most}`);
}

export const delta = (given: unknown): bigint => big(given, "the increment", -(2n ** 63n), 2n ** 63n - 1n);

/**
 * Checks a time in milliseconds. Rounds fractions up, so that a short time doesn't become 0, which can mean "forever"
 * or "don't wait".
 */
export const milliseconds = (given: unknown, name: string, least = 1, most = TIMER_MAX_MS): number =>
  integer(typeof given === "number" && given > 0 ? Math.ceil(given) : given, name, least, most);

/** Checks the length of a wait, which may be 0 or Infinity. */
export const wait = (given: unknown, name: string): number => given === Infinity ? given : milliseconds(given, name, 0);

export const ttl = (given: unknown): number | undefined =>
  given === undefined ? undefined : milliseconds(given, "ttlMs", 0, TTL_MAX_MS);

export function bucket(given: unknown): string {
  if (typeof given === "string" && BUCKET.test(given)) return given;
  throw invalid(`"${String(given).slice(0, 80)}" can't name a bucket: give 1 to 64 letters, digits, '-', '_' and '.'`);
}

export function callable(given: unknown, name: string): void {
  if (typeof given !== "function") throw invalid(`${name} is of type ${typeof given}: give a function`);
}

/** Checks a function that the caller may leave out. */
export function optional<F>(given: F | undefined, name: string): F | undefined {
  if (given !== undefined) callable(given, name);
  return given;
}

/** Rejects a promise in the place of a value, as an async function or a forgotten `await` gives it. */
export function noPromise<T>(given: T, name: string): T {
  if (typeof (given as { then?: unknown } | null | undefined)?.then !== "function") return given;
  if (types.isPromise(given)) void mayBeIgnored(given);
  throw invalid(`the ${name} is a promise: give the value itself, from a function that is not async`);
}

export function methods(given: unknown, name: string, needed: readonly string[]): void {
  for (const method of needed) callable((Object(given) as Record<string, unknown>)[method], `${name}.${method}`);
}

export function signal(given: unknown): void {
  const { aborted, addEventListener } = Object(given) as Record<string, unknown>;
  if (typeof aborted === "boolean" && typeof addEventListener === "function") return;
  throw invalid("signal is no AbortSignal: give controller.signal");
}

/** Copies an iterable into an array. Rejects a string, which would pass as a list of its characters. */
export function list<T>(given: Iterable<T>, name: string): T[] {
  const isIterable = Symbol.iterator in (Object(given) as object);
  if (isIterable && typeof given !== "string" && !ArrayBuffer.isView(given)) return [...given];
  throw invalid(`${name} is no list: give an array`);
}

/** Rejects unknown option names. A misspelt option, such as a TTL, would otherwise be ignored silently. */
export function names(given: unknown, known: readonly string[], more: readonly string[] = []): void {
  if (typeof given !== "object" || given === null) throw invalid("the options are no object: write { name: value }");
  for (const name in given) {
    if (known.includes(name) || more.includes(name)) continue;
    throw invalid(`there is no option "${name}" here: choose among ${[...more, ...known].join(", ")}`);
  }
}

export function endpoints(given: string | readonly string[]): string[] {
  const parts: unknown[] = typeof given === "string" ? given.split(",") : list(given, "endpoints");
  const addresses = [...new Set(parts.map((part) => String(part).trim()).filter(Boolean))];
  for (const address of addresses.length > 0 ? addresses : [""]) {
    const port = Number(ENDPOINT.exec(address)?.[1]);
    if (!(port > 0 && port < 1 << 16)) {
      throw invalid(`"${address}" is no endpoint: write host:port, such as 127.0.0.1:7400`);
    }
  }
  return addresses;
}
