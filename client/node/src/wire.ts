// Helpers for the generated messages: 64-bit numbers, and encoding and decoding.
//
// If protobufjs can't load the package `long`, as in a bundle that leaves it out, it silently returns rounded numbers.
// So the numbers are read here, and nothing else relies on that package.
import { randomFillSync } from "node:crypto";
import { type Long, Reader, Writer } from "protobufjs/minimal.js";

/** An opaque number of 64 bits, such as half of an op id. */
export interface Bits { low: number; high: number }

export interface Codec<T> {
  write(writer: Writer, message: Partial<T>): Writer;
  read(reader: Reader, end: number): T;
}

export const EMPTY: Buffer = Buffer.alloc(0);
const RANDOM_WORDS = 1024; // Random words are drawn in bulk, because a call into OpenSSL for each write is slow.
const randomWords = new Int32Array(RANDOM_WORDS);
let wordsUsed = RANDOM_WORDS;

export const long = (bits: Bits): Long => bits as Long;

export const readFixed = (reader: Reader): Bits => ({ low: reader.fixed32(), high: reader.fixed32() });

function readVarint(reader: Reader): Bits {
  let low = 0, high = 0;
  for (let shift = 0; shift < 64; shift += 7) {
    const byte = reader.buf[reader.pos++];
    if (byte === undefined) break;
    const part = byte & 0x7f;
    if (shift < 32) low |= part << shift;
    if (shift >= 32) high |= part << (shift - 32);
    else if (shift + 7 > 32) high |= part >>> (32 - shift);
    if (byte < 0x80) return { low: low >>> 0, high };
  }
  throw new RangeError("a message has a broken number");
}

/** Reads an int64 or a uint64 that stays below 2 ** 53, such as a time. */
export function readNumber(reader: Reader, isSigned: boolean): number {
  const { low, high } = readVarint(reader);
  return (isSigned ? high : high >>> 0) * 2 ** 32 + low;
}

/** Reads a uint64, or with `isSigned` an sint64. */
export function readBigInt(reader: Reader, isSigned: boolean): bigint {
  const { low, high } = readVarint(reader), bits = (BigInt(high >>> 0) << 32n) + BigInt(low);
  return isSigned ? (bits >> 1n) ^ -(bits & 1n) : bits;
}

export const fromBigInt = (of: bigint): Long =>
  long({ low: Number(BigInt.asIntN(32, of)), high: Number(BigInt.asIntN(32, of >> 32n)) });

/** Returns 64 random bits. The result is never 0, which would mean "not given". */
export function randomBits(): Bits {
  if (wordsUsed === RANDOM_WORDS) {
    randomFillSync(randomWords);
    wordsUsed = 0;
  }
  return { low: (randomWords[wordsUsed++] ?? 0) || 1, high: randomWords[wordsUsed++] ?? 0 };
}

export const encoder = <T>(codec: Codec<T>) => (message: Partial<T>): Buffer => {
  const bytes = codec.write(Writer.create(), message).finish();
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
};

export const decoder = <T>(codec: Codec<T>) => (bytes: Buffer): T => codec.read(Reader.create(bytes), bytes.length);
