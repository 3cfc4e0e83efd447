// Helpers for the generated messages: 64-bit numbers, and encoding and decoding.
import { randomFillSync } from "node:crypto";
import protobuf, { type Long, type Reader, type Writer } from "protobufjs/minimal.js";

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
export const toNumber = (of: Long): number => (of.unsigned ? of.high >>> 0 : of.high) * 2 ** 32 + (of.low >>> 0);
export const toBigInt = (of: Long): bigint =>
  (BigInt(of.unsigned ? of.high >>> 0 : of.high) << 32n) + BigInt(of.low >>> 0);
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

export const encoder = <T>(codec: Codec<T>) => (message: Partial<T>): Buffer =>
  codec.write(protobuf.Writer.create(), message).finish() as Buffer;
export const decoder = <T>(codec: Codec<T>) => (bytes: Buffer): T =>
  codec.read(protobuf.Reader.create(bytes), bytes.length);
