// The values that calls return.
import { ConflictError, HengeError } from "./errors.js";
import type { Facts, ScanEntry } from "./messages.js";

export function onlyValue<T>(key: Buffer, values: T[]): T | undefined {
  if (values.length <= 1) return values[0];
  throw new ConflictError("FAILED_PRECONDITION", `the key "${key.toString()}" has ${values.length} ` +
    "concurrent values: give a resolver, merge .values, or use a bucket whose conflicts are lww");
}

/** The state of a key. */
export class Entry {
  constructor(
    readonly key: Buffer,
    /** The values, newest first. An absent key has none, and concurrent writes leave several. */
    readonly values: Buffer[],
    /** In a linearizable bucket, each write to the key raises the version. */
    readonly version: bigint,
  ) {}

  /** The key's only value, or undefined if it has none. Throws ConflictError if the key has several values. */
  get value(): Buffer | undefined {
    return onlyValue(this.key, this.values);
  }

  /** `value`, read as UTF-8. */
  get text(): string | undefined {
    return this.value?.toString();
  }
}

type Stored = Pick<ScanEntry, "values" | "version" | "context" | "expiresAtMs">;

/** Returns the time at which the last value expires, or 0 for never. */
export const lastExpiry = ({ expiresAtMs }: Stored): number =>
  expiresAtMs.length === 0 || expiresAtMs.includes(0) ? 0 : Math.max(...expiresAtMs);

class StoredEntry extends Entry {
  /** The context to pass to the write that replaces these values. */
  readonly context: Buffer;
  /** The time that the key had left when it was read, if it expires. */
  readonly ttlMs: number | undefined;

  constructor(key: Buffer, stored: Stored, nowMs: number) {
    super(key, stored.values, stored.version);
    const expiry = lastExpiry(stored);
    this.context = stored.context;
    this.ttlMs = expiry ? expiry - nowMs : undefined;
  }
}

/** The result of a get. */
export class Read extends StoredEntry {
  constructor(key: Buffer, stored: Stored, nowMs: number, readonly facts: Facts) {
    super(key, stored, nowMs);
  }
}

// An empty array would look like an absent key. The property is not enumerable, so that the item can still be printed.
const NO_VALUES = { enumerable: false, get(this: Entry): never {
  throw new HengeError("FAILED_PRECONDITION",
    `the range has listed only the key "${this.key.toString()}": get it, or read the range without keysOnly`);
} };

/** A key of a scan or a range. */
export class Item extends StoredEntry {
  /** The key's Redis type, in a typed bucket. Keys of types other than string come without a value. */
  readonly type: string;
  /** The fields of a hash, unless `membersOmitted`. */
  readonly fields: { name: Buffer; value: Buffer }[];
  /** True if a collection's members are left out, or the value of a string of over 3 MiB. Read them with commands. */
  readonly membersOmitted: boolean;

  /**
   * A scan or a range from `cursor` repeats the page of this item. In a range, `facts` are those of that page.
   * `isKeyOnly` is true in a range with `keysOnly`, whose items tell no value, type, expiry or context.
   */
  constructor(entry: ScanEntry, nowMs: number, readonly cursor: Buffer, readonly facts?: Facts,
    readonly isKeyOnly = false) {
    super(entry.key, entry, nowMs);
    ({ type: this.type, fields: this.fields, membersOmitted: this.membersOmitted } = entry);
    if (isKeyOnly) Object.defineProperty(this, "values", NO_VALUES);
  }

  /** As for a get, and undefined for a collection. Throws for a string that is too long for a scan, or a mere key. */
  override get value(): Buffer | undefined {
    if (!this.membersOmitted || this.type !== "string") return super.value;
    throw new HengeError("FAILED_PRECONDITION", `the string "${this.key.toString()}" is too long for a scan: test ` +
      ".membersOmitted first, and read such a string with GETRANGE through execute()");
  }
}

/** The result of a write that the quorum has on disk. */
export interface Receipt {
  /** The context for the next write. It covers this write, and no value that the caller has not read. */
  context: Buffer;
  /** How many values the key has after the write. */
  siblings: number;
  version: bigint;
  facts: Facts;
  /** False if the function of an update has returned KEEP. */
  written: boolean;
}

/** One page of a scan or a range. It may be short or empty although further ones follow. */
export interface Page {
  items: Item[];
  /** Pass it as the option `cursor` to get the next page. */
  cursor: Buffer;
  /** True if no page follows. */
  done: boolean;
  /** Only a range has facts. If `facts.partial` is true, the page may lack keys. */
  facts?: Facts;
}

/** The winner of an election, or the holder of a lock. */
export interface Leader {
  /** The value with which it has campaigned. */
  value: Buffer;
  /** `value`, read as UTF-8. */
  text: string;
  /** The fencing token of its lock. */
  token: bigint;
}
