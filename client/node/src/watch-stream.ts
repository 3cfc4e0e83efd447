// The watches of one connection. They share a stream of Kv.WatchMany, which ends with the last of them.
import type { ClientDuplexStream, StatusObject } from "@grpc/grpc-js";
import { type Channel, failureOf, gone } from "./dialer.js";
import { codeOf } from "./errors.js";
import type { Link } from "./link.js";
import { WatchFrame, WatchOrders, type WatchReply, type WatchRequest } from "./messages.js";
import { Failure, refused } from "./retry.js";
import { afterInput, now } from "./time.js";
import { decoder, encoder } from "./wire.js";

// A node sends a frame every 2 s. After the first of these times the link probes it, after the second the watches move.
const BEAT_LATE_MS = 2500;
export const SILENCE_MAX_MS = 6000;
const ORDERS_MAX = 512; // The orders in one message. Each may have a key of 4 KiB.

type Order = { kind: "open"; id: number; request: WatchRequest } | { kind: "next" | "close"; id: number };

/** One watch at a node. */
export interface NodeWatch {
  /** Asks for one reply, which comes as soon as there is news. After a failure the watch is over. */
  next(): Promise<WatchReply | Failure>;
  close(): void;
}

interface Reader {
  deliver?: (answer: WatchReply | Failure) => void;
  failure?: Failure;
}

export class WatchStream {
  hasEnded = false;
  readonly #stream: ClientDuplexStream<WatchOrders, WatchFrame>;
  readonly #readers = new Map<number, Reader>();
  #orders: Order[] = [];
  #lastId = 0;
  #heardAt = now();
  #timer: NodeJS.Timeout;

  constructor(private readonly link: Link, { client, metadata }: Channel) {
    this.#stream = client.makeBidiStreamRequest<WatchOrders, WatchFrame>("/henge.v1.Kv/WatchMany",
      encoder(WatchOrders), decoder(WatchFrame), metadata);
    this.#stream.on("data", (frame: WatchFrame) => { this.#take(frame); });
    this.#stream.on("error", () => undefined); // The "status" event reports the same error.
    this.#stream.on("status", (status: StatusObject) => { this.end(failureOf(link.address, status)); });
    this.#timer = afterInput(this.#checkSilence, BEAT_LATE_MS);
  }

  open(request: WatchRequest): NodeWatch {
    const id = ++this.#lastId, reader: Reader = {};
    this.#readers.set(id, reader);
    this.#order({ kind: "open", id, request });
    this.link.pulse.expect();
    return {
      next: () => {
        if (reader.failure) return Promise.resolve(reader.failure);
        this.#order({ kind: "next", id });
        return new Promise((resolve) => { reader.deliver = resolve; });
      },
      close: () => {
        if (reader.failure) return;
        this.#order({ kind: "close", id });
        this.#fail(id, gone(this.link.address));
      },
    };
  }

  #order(order: Order): void {
    // All orders of this turn of the event loop share messages.
    if (this.#orders.push(order) === 1) setImmediate(this.#flush);
  }

  readonly #flush = (): void => {
    const orders = this.#orders;
    this.#orders = [];
    for (let first = 0; first < orders.length && !this.hasEnded; first += ORDERS_MAX) {
      const message = WatchOrders.empty();
      for (const order of orders.slice(first, first + ORDERS_MAX)) {
        if (order.kind === "open") message.open.push(order);
        else message[order.kind].push(order.id);
      }
      this.#stream.write(message);
    }
  };

  #take({ items }: WatchFrame): void {
    this.#heardAt = now();
    this.link.pulse.hear();
    for (const { id, reply, code, message } of items) {
      if (code) this.#fail(id, refused(codeOf(code), `${this.link.address}: ${message}`));
      else if (reply) this.#readers.get(id)?.deliver?.(reply);
    }
  }

  #fail(id: number, failure: Failure): void {
    const reader = this.#readers.get(id);
    if (!reader) return;
    this.#readers.delete(id);
    reader.failure = failure;
    reader.deliver?.(failure);
    if (this.#readers.size === 0) this.end(failure);
  }

  readonly #checkSilence = (): void => {
    if (this.hasEnded) return;
    const quiet = now() - this.#heardAt;
    if (quiet >= SILENCE_MAX_MS) {
      this.end(new Failure("silent", "UNAVAILABLE", `${this.link.address}: no answer in time`));
      return;
    }
    if (quiet >= BEAT_LATE_MS) this.link.probeIfQuietSince(now() - BEAT_LATE_MS);
    this.#timer = afterInput(this.#checkSilence, (quiet < BEAT_LATE_MS ? BEAT_LATE_MS : SILENCE_MAX_MS) - quiet);
  };

  /** Ends all watches with the failure. */
  end(failure: Failure): void {
    if (this.hasEnded) return;
    this.hasEnded = true;
    clearTimeout(this.#timer);
    for (const id of this.#readers.keys()) this.#fail(id, failure);
    // The node then ends the stream. A cancellation would count against a client that makes many short watches.
    this.#stream.end();
  }
}
