// Gets, puts and updates of a program's own values, which a codec turns into bytes and back.
import { types } from "node:util";
import { bound, run } from "./calls.js";
import * as checks from "./checks.js";
import type { Bytes } from "./checks.js";
import { invalid, messageOf } from "./errors.js";
import { get, put, putOptions } from "./keys.js";
import type { Facts } from "./messages.js";
import type { CallOptions, PutOptions, Resolver, TtlOptions } from "./options.js";
import { onlyValue, type Read, type Receipt } from "./results.js";
import { narrowed, type Scope } from "./scope.js";
import { DELETE, KEEP, update } from "./update.js";

/** Turns values into bytes and back. If one of its methods throws, the call fails and changes nothing. */
export interface Codec<T> {
  encode(value: T): Bytes;
  decode(bytes: Buffer): T;
}

/** Throws for the parts of a value that JSON.stringify() would silently turn into null or {}. */
function refuseLoss(_: string, part: unknown): unknown {
  if (typeof part === "number" && !Number.isFinite(part)) throw new TypeError(`JSON has no number ${part}`);
  if (types.isMap(part) || types.isSet(part)) throw new TypeError("JSON has no Map and no Set");
  return checks.noPromise(part, "part of the value");
}

/** Returns a codec for JSON. `check` gets each parsed value, and may validate or convert it, as a schema does. */
export function json<T = unknown>(check: (parsed: unknown) => T = (parsed) => parsed as T): Codec<T> {
  checks.callable(check, "the check");
  return {
    encode(value) {
      const text = JSON.stringify(value, refuseLoss) as string | undefined;
      if (text === undefined) throw new TypeError(`JSON has no value of type ${typeof value}`);
      return text;
    },
    decode: (bytes) => check(JSON.parse(bytes.toString())),
  };
}

export interface TypedGetOptions<T> extends CallOptions {
  /** Merges concurrent values, which it gets newest first. The result must keep the changes of all of them. */
  resolver?: (values: T[]) => T;
}

type Decision<T> = T | typeof DELETE | typeof KEEP;
export type TypedUpdater<T> = (current: TypedRead<T>) => Decision<T> | Promise<Decision<T>>;

/** The result of a get through a codec. Its fields are those of a Read. */
export class TypedRead<T> {
  readonly key: Buffer;
  readonly values: T[];
  readonly context: Buffer;
  readonly version: bigint;
  readonly ttlMs: number | undefined;
  readonly facts: Facts;

  /** @internal */
  constructor(read: Read, values: T[]) {
    ({ key: this.key, context: this.context, version: this.version, ttlMs: this.ttlMs, facts: this.facts } = read);
    this.values = values;
  }

  /** The key's only value, or undefined if it has none. Throws ConflictError if the key has several values. */
  get value(): T | undefined {
    return onlyValue(this.key, this.values);
  }
}

/** A view of a client whose values pass through a codec. Its calls are those of the client. */
export class TypedClient<T> {
  readonly #scope: Scope;
  readonly #codec: Codec<T>;

  /** @internal */
  constructor(scope: Scope, codec: Codec<T>) {
    checks.methods(codec, "codec", ["encode", "decode"]);
    [this.#scope, this.#codec] = [scope, codec];
  }

  async get(key: Bytes, options?: TypedGetOptions<T>): Promise<TypedRead<T>> {
    const scope = narrowed(this.#scope, options, ["resolver"]);
    return await run(scope, "get", () => {
      const name = checks.key(key), resolver = this.#resolver(options);
      return async () => this.#decoded(await get(scope, name, resolver));
    });
  }

  async put(key: Bytes, value: T, options?: PutOptions): Promise<Receipt> {
    const scope = narrowed(this.#scope, options, ["context", "ttlMs", "blind"]);
    return await run(scope, "put", () => bound(put, checks.key(key), this.#encode(value), putOptions(options)));
  }

  async update(key: Bytes, change: TypedUpdater<T>, options?: TypedGetOptions<T> & TtlOptions): Promise<Receipt> {
    const scope = narrowed(this.#scope, options, ["resolver", "ttlMs"]);
    checks.callable(change, "the change");
    const changeBytes = async (read: Read): Promise<Decision<Buffer>> => {
      const decision = await change(this.#decoded(read));
      if (decision === DELETE) return DELETE;
      return decision === KEEP ? KEEP : this.#encode(decision);
    };
    return await run(scope, "update", () =>
      bound(update, checks.key(key), changeBytes, this.#resolver(options), checks.ttl(options?.ttlMs)));
  }

  #resolver(options: TypedGetOptions<T> | undefined): Resolver | undefined {
    const resolver = checks.optional(options?.resolver, "resolver");
    return resolver && ((values) =>
      this.#encode(checks.noPromise(resolver(this.#decodeAll(values)), "resolver's result")));
  }

  #decoded(read: Read): TypedRead<T> {
    return new TypedRead(read, this.#decodeAll(read.values));
  }

  #decodeAll(values: Buffer[]): T[] {
    try {
      return values.map((value) => checks.noPromise(this.#codec.decode(value), "decoded value"));
    } catch (cause) {
      throw invalid(`the codec can't read the stored value (${messageOf(cause)}): read the key without the codec, ` +
        "or replace its value with a put", { cause });
    }
  }

  #encode(value: T): Buffer {
    checks.noPromise(value, "value");
    let encoded: Bytes;
    try {
      encoded = this.#codec.encode(value);
    } catch (cause) {
      throw invalid(`the codec can't encode the value (${messageOf(cause)}): give one of its type`, { cause });
    }
    return checks.bytes(checks.noPromise(encoded, "encoded value"), "encoded value");
  }
}
