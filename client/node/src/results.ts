// The values that calls return.
import { ConflictError } from "./errors.js";
import type { Facts, ScanEntry } from "./messages.js";

/** The state of a key. */
export class Entry {
  constructor(
    readonly key: Buffer,
    /** There are none for an absent key, and several after concurrent writes, the newest first. */
    readonly values: Buffer[],
    /** In a linearizable bucket, each write to the key makes a greater one. */
    readonly version: bigint,
  ) {}

  /** The only value, if there is one. It throws ConflictError rather than drop one of several. */
  get value(): Buffer | undefined {
    if (this.values.length <= 1) return this.values[0];
    throw new ConflictError("FAILED_PRECONDITION", `the key "${this.key.toString()}" has ${this.values.length} ` +
      "concurrent values: give a resolver, merge .values, or use a bucket whose conflicts are lww");
  }

  /** `value`, read as UTF-8. */
  get text(): string | undefined {
    return this.value?.toString();
  }
}

type Stored = Pick<ScanEntry, "values" | "version" | "context" | "expiresAtMs">;

/** When the last value expires, or 0 for never. */
export const lastExpiry = ({ expiresAtMs }: Stored): number =>
  expiresAtMs.length === 0 || expiresAtMs.includes(0) ? 0 : Math.max(...expiresAtMs);

class StoredEntry extends Entry {
  /** It is for the write that replaces these values. */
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

/** A key of a scan or a range. */
export class Item extends StoredEntry {
  /** The Redis type, in a typed bucket. Only a string has a value. */
  readonly type: string;
  /** The fields of a hash, unless `membersOmitted`. */
  readonly fields: { name: Buffer; value: Buffer }[];
  /** Read the members of this collection with Redis commands. */
  readonly membersOmitted: boolean;

  /** A scan or a range from `cursor` repeats the page of this item. */
  constructor(entry: ScanEntry, nowMs: number, readonly cursor: Buffer) {
    super(entry.key, entry, nowMs);
    ({ type: this.type, fields: this.fields, membersOmitted: this.membersOmitted } = entry);
  }
}

/** The result of a write that the quorum has on disk. */
export interface Receipt {
  /** It is for the next write: it covers this one, and no value that was not read. */
  context: Buffer;
  /** How many values the key has now. */
  siblings: number;
  version: bigint;
  facts: Facts;
  /** It is false if the function of an update has returned KEEP. */
  written: boolean;
}
