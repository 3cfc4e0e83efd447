// One version of the ring, indexed for looking up the owners of a key.
import type { RingBucket, RingReply } from "./messages.js";

const PARTITIONS = 16_384;
const CRC_POLYNOMIAL = 0x1021;
const OPEN = "{".charCodeAt(0), CLOSE = "}".charCodeAt(0);
const CRC_TABLE = Uint16Array.from({ length: 256 }, (_, byte) => {
  let crc = byte << 8;
  for (let bit = 0; bit < 8; bit++) crc = (crc << 1) ^ (crc & 0x8000 ? CRC_POLYNOMIAL : 0);
  return crc;
});

/** Returns the key's hash tag, or the whole key if it has none. */
export function tagOf(key: Buffer): Buffer {
  const open = key.indexOf(OPEN), close = open < 0 ? -1 : key.indexOf(CLOSE, open);
  return close > open + 1 ? key.subarray(open + 1, close) : key;
}

/** Returns the key's hash slot, from the CRC16 of its hash tag, as docs/internals/FORMAT.md defines it. */
export function slotOf(key: Buffer): number {
  let crc = 0;
  for (const byte of tagOf(key)) crc = ((crc << 8) & 0xffff) ^ (CRC_TABLE[(crc >> 8) ^ byte] ?? 0);
  return crc % PARTITIONS;
}

export class Ring {
  readonly #buckets: Map<string, RingBucket>;
  readonly #owners = new Array<readonly string[]>(PARTITIONS).fill([]);

  constructor(readonly reply: RingReply) {
    this.#buckets = new Map(reply.buckets.map((bucket) => [bucket.name, bucket]));
    const addresses = new Map(reply.nodes.map((node) => [node.id, node.address]));
    for (const { first, last, owners } of reply.ranges) {
      this.#owners.fill(owners.flatMap((id) => addresses.get(id) ?? []), first, last + 1);
    }
  }

  bucket(name: string): RingBucket | undefined {
    return this.#buckets.get(name || "default");
  }

  /** Returns the addresses of the key's owners, in the order in which to ask them. */
  owners(name: string, key: Buffer): readonly string[] {
    const bucket = this.bucket(name), tablets = bucket?.tablets ?? [], slot = slotOf(key);
    let low = 0;
    for (let high = tablets.length - 1; low < high;) {
      const middle = (low + high) >> 1;
      if ((tablets[middle]?.lastSlot ?? 0) < slot) low = middle + 1;
      else high = middle;
    }
    return this.#owners[bucket?.home ?? tablets[low]?.partition ?? slot] ?? [];
  }
}
