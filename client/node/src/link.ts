// One connection to a node, with its stream of requests and its unary calls.
import type { Client, ClientDuplexStream, ClientReadableStream, Metadata, StatusObject } from "@grpc/grpc-js";
import { type Dialer, failureOf } from "./dialer.js";
import { Health } from "./health.js";
import { ClientFrame, type Reply, type Request, ServerFrame, WatchReply, WatchRequest } from "./messages.js";
import { Failure } from "./retry.js";
import { now, onAbort } from "./time.js";
import { type Codec, decoder, encoder } from "./wire.js";

const FRAME_REQUESTS_MAX = 1024;
const FRAME_BYTES = 1 << 20; // A frame ends with the request that takes it past this size.
const CLOCK_DRIFT_MAX = 1 / 2000;

export interface Method<Q, R> { name: string; request: Codec<Q>; reply: Codec<R> }

export const sizeOf = (of: Request): number => of.key.length + of.value.length + of.context.length + of.expected.length;

export class Link {
  readonly health = new Health();
  readonly #channel: Client;
  readonly #metadata: Metadata;
  readonly #hangUp = new AbortController();
  readonly #calls = new Set<{ cancel(): void }>();
  readonly #unsent = new Map<number, Request>();
  readonly #waiting = new Map<number, (answer: Reply | Failure) => void>();
  #stream: ClientDuplexStream<ClientFrame, ServerFrame> | undefined;
  #isWriting = false;
  #lastId = 0;
  #clockLead = -Infinity;
  #clockHeardAt = 0;

  constructor(readonly address: string, dialer: Dialer) {
    ({ channel: this.#channel, metadata: this.#metadata } = dialer.dial(address, this.#hangUp.signal));
  }

  get callsInFlight(): number {
    return this.#waiting.size;
  }

  get #isClosed(): boolean {
    return this.#hangUp.signal.aborted;
  }

  get #gone(): Failure {
    return new Failure("unsent", "UNAVAILABLE", `${this.address}: the connection has ended`);
  }

  /** Returns a lower bound for the node's clock at the moment when our clock shows `ours`. */
  nodeTime(ours: number): number {
    return ours + this.#clockLead - (ours - this.#clockHeardAt) * CLOCK_DRIFT_MAX;
  }

  #hear(timeUs: number): void {
    const at = now();
    this.#clockLead = Math.max(timeUs / 1000, this.nodeTime(at)) - at;
    this.#clockHeardAt = at;
  }

  /** Makes a unary call, outside the request stream. */
  ask<Q, R>(method: Method<Q, R>, request: Partial<Q>, timeoutMs: number, signal?: AbortSignal): Promise<R | Failure> {
    if (this.#isClosed) return Promise.resolve(this.#gone);
    const deadline = Date.now() + Math.ceil(timeoutMs);
    return new Promise((resolve) => {
      const call = this.#channel.makeUnaryRequest(`/henge.v1.${method.name}`, encoder(method.request),
        decoder(method.reply), request, this.#metadata, { deadline }, (error, reply) => {
          this.#calls.delete(call);
          unlisten?.();
          resolve(error ? failureOf(this.address, error) : reply as R);
        });
      const unlisten = onAbort(signal, () => { call.cancel(); });
      this.#calls.add(call);
    });
  }

  watch(request: WatchRequest): ClientReadableStream<WatchReply> {
    const call = this.#channel.makeServerStreamRequest<WatchRequest, WatchReply>("/henge.v1.Kv/Watch",
      encoder(WatchRequest), decoder(WatchReply), request, this.#metadata);
    this.#calls.add(call);
    // The reader of the stream may have left and removed its listeners. An "error" event without a listener would end
    // the process.
    return call.on("error", () => undefined).on("status", () => this.#calls.delete(call));
  }

  /**
   * Opens the request stream, and delivers its replies until it ends. Cancels the stream if the node's greeting (the
   * stream's header) doesn't come within `timeoutMs`.
   */
  serve(cluster: string, timeoutMs: number, onReady: () => void, onVersion: (version: number) => void):
    Promise<Failure> {
    if (this.#isClosed) return Promise.resolve(this.#gone);
    this.#metadata.set("henge-cluster", cluster);
    const opened = now(), stream = this.#channel.makeBidiStreamRequest<ClientFrame, ServerFrame>("/henge.v1.Kv/Session",
      encoder(ClientFrame), decoder(ServerFrame), this.#metadata);
    const timer = setTimeout(() => { stream.cancel(); }, timeoutMs);
    this.#stream = stream;
    this.#calls.add(stream);
    stream.on("metadata", (greeting: Metadata) => {
      if (greeting.get("henge-cluster")[0] !== cluster || this.#isClosed) return;
      clearTimeout(timer);
      this.health.greetingTook = now() - opened;
      this.#hear(Number(greeting.get("henge-time-us")[0]));
      onReady();
    });
    stream.on("data", (frame: ServerFrame) => {
      this.#hear(frame.timeUs);
      onVersion(frame.stateVersion);
      for (const reply of frame.replies) this.#waiting.get(reply.id)?.(reply);
    });
    stream.on("error", () => undefined); // The "status" event below reports the same error.
    return new Promise((resolve) => stream.on("status", (status: StatusObject) => {
      clearTimeout(timer);
      resolve(failureOf(this.address, status));
    }));
  }

  /** Gives the request an id, and queues it. The caller must call `forget` afterwards. */
  send(request: Request, onAnswer: (answer: Reply | Failure) => void): void {
    request.id = ++this.#lastId;
    this.#unsent.set(request.id, request);
    this.#waiting.set(request.id, onAnswer);
    if (this.#isWriting) return;
    this.#isWriting = true;
    setImmediate(this.#flush); // All requests of this turn of the event loop share a frame.
  }

  isUnsent(id: number): boolean {
    return this.#unsent.has(id);
  }

  forget(id: number): void {
    this.#unsent.delete(id);
    this.#waiting.delete(id);
  }

  /**
   * Sends the next frame. gRPC gets one frame at a time, so that the requests for a stalled node stay in this queue,
   * from which they can be withdrawn.
   */
  readonly #flush = (): void => {
    const requests = [];
    let bytes = 0;
    for (const request of this.#unsent.values()) {
      this.#unsent.delete(request.id);
      bytes += sizeOf(request);
      // Copy the request, because gRPC may encode the frame after a retry has changed the original.
      if (requests.push({ ...request }) >= FRAME_REQUESTS_MAX || bytes >= FRAME_BYTES) break;
    }
    this.#isWriting = requests.length > 0;
    if (this.#isWriting) this.#stream?.write({ requests }, () => setImmediate(this.#flush));
  };

  close(why = this.#gone.message): void {
    if (this.#isClosed) return;
    const lost = new Failure("lost", "UNAVAILABLE", why);
    for (const [id, onAnswer] of this.#waiting) onAnswer(this.#unsent.has(id) ? this.#gone : lost);
    for (const call of this.#calls) call.cancel();
    this.#channel.close();
    this.#hangUp.abort();
  }
}
