// One connection to a node, with its stream of requests, its single calls and its watches.
import type { ClientDuplexStream, Metadata, StatusObject } from "@grpc/grpc-js";
import type { Secrets } from "./credentials.js";
import { type Channel, dial, failureOf, gone, notSentInTime, unanswered } from "./dialer.js";
import { isDenial } from "./errors.js";
import { Health } from "./health.js";
import { ClientFrame, type Item, type Reply, type Request, RingReply, RingRequest, ServerFrame,
  type WatchRequest } from "./messages.js";
import { type Debt, Pulse } from "./pulse.js";
import { Failure } from "./retry.js";
import { SingleCalls } from "./single-calls.js";
import { now, within } from "./time.js";
import { type NodeWatch, WatchStream } from "./watch-stream.js";
import { decoder, encoder } from "./wire.js";

const FRAME_REQUESTS_MAX = 1024;
const FRAME_BYTES = 1 << 20; // A frame ends with the request that takes it past this size.
const CLOCK_DRIFT_MAX = 1 / 2000;
const GET_RING = { name: "Admin/GetRing", request: RingRequest, reply: RingReply };

interface Waiting extends Debt { readonly onAnswer: (answer: Reply | Failure) => void }

/** What a link tells the member that has dialed it. */
export interface LinkEvents {
  /** A frame has shown the version of the node's cluster state. */
  onVersion(link: Link, version: number): void;
  /** The link has fallen silent, has stayed silent, or shows life again. */
  onPulse(link: Link): void;
  /** The stream of requests has ended. */
  onEnd(link: Link, failure: Failure): void;
}

export function sizeOfItems(items: readonly Item[]): number {
  let bytes = 0;
  for (const { key, value, ifUnchanged } of items) bytes += key.length + value.length + (ifUnchanged?.length ?? 0);
  return bytes;
}

export const sizeOf = ({ key, value, context, expected, items, range }: Request): number =>
  key.length + value.length + context.length + expected.length + sizeOfItems(items) +
  (range ? range.start.length + range.end.length + range.cursor.length : 0);

export class Link {
  readonly health = new Health();
  readonly pulse: Pulse;
  readonly singles: SingleCalls;
  /** The generation of the credentials that the connection was made with. */
  readonly generation: number;
  readonly #hangUp = new AbortController();
  readonly #silenced = new AbortController();
  readonly closed: AbortSignal = this.#hangUp.signal;
  /** Is aborted when another connection replaces this one for its silence. */
  readonly silenced: AbortSignal = this.#silenced.signal;
  readonly #channel: Channel;
  readonly #unsent = new Map<number, Request>();
  readonly #waiting = new Map<number, Waiting>();
  /** The ids among `#waiting` whose answer may take long at a healthy node. */
  readonly #patient = new Set<number>();
  #stream: ClientDuplexStream<ClientFrame, ServerFrame> | undefined;
  #watches: WatchStream | undefined;
  #isWriting = false;
  #isProbing = false;
  #isRetired = false;
  #lastId = 0;
  #clockLead = -Infinity;
  #clockHeardAt = 0;

  constructor(readonly address: string, secrets: Secrets, failoverMs: number, private readonly events: LinkEvents) {
    this.generation = secrets.generation;
    this.#channel = dial(address, secrets, this.closed);
    this.pulse = new Pulse(failoverMs, {
      owesAnswer: () => this.callsInFlight > 0 || this.singles.open.size > 0,
      debts: () => [...this.#waiting.values(), ...this.singles.open],
      onChange: () => {
        if (this.pulse.isSilent) this.#probe();
        events.onPulse(this);
      },
    });
    this.singles = new SingleCalls(this, this.#channel, () => { this.#closeIfDone(); });
  }

  get callsInFlight(): number {
    return this.#waiting.size - this.#patient.size;
  }

  get isUsable(): boolean {
    return !this.#isRetired && !this.closed.aborted;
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

  fetchRing(timeoutMs: number): Promise<RingReply | Failure> {
    return this.singles.askAtOnce(GET_RING, {}, timeoutMs);
  }

  /** Asks for the ring, only to get a sign of life. */
  #probe(): void {
    if (this.#isProbing) return;
    this.#isProbing = true;
    void this.fetchRing(Infinity).then(() => { this.#isProbing = false; });
  }

  probeIfQuietSince(time: number): void {
    if (this.pulse.heardAt < time) this.#probe();
  }

  watch(request: WatchRequest): NodeWatch {
    if (!this.#watches || this.#watches.hasEnded) this.#watches = new WatchStream(this, this.#channel);
    return this.#watches.open(request);
  }

  /** Opens the request stream, and waits for the node's greeting (the stream's header). */
  async openStream(cluster: string, timeoutMs: number): Promise<Failure | undefined> {
    if (this.closed.aborted) return gone(this.address);
    const { client, metadata } = this.#channel, opened = now();
    metadata.set("henge-cluster", cluster);
    const stream = this.#stream = client.makeBidiStreamRequest<ClientFrame, ServerFrame>("/henge.v1.Kv/Session",
      encoder(ClientFrame), decoder(ServerFrame), metadata);
    stream.on("data", (frame: ServerFrame) => {
      this.#hear(frame.timeUs);
      this.events.onVersion(this, frame.stateVersion);
      for (const reply of frame.replies) this.#answer(reply.id, reply);
      this.pulse.hear();
    });
    stream.on("error", () => undefined); // The "status" event below reports the same error.
    const greeted = new Promise<Failure | "greeted">((resolve) => {
      stream.on("metadata", (greeting: Metadata) => {
        if (greeting.get("henge-cluster")[0] !== cluster) return;
        this.health.greetingTook = now() - opened;
        this.#hear(Number(greeting.get("henge-time-us")[0]));
        resolve("greeted");
      });
      stream.on("status", (status: StatusObject) => {
        const failure = failureOf(this.address, status);
        resolve(failure);
        this.#onStreamEnd(failure);
      });
    });
    const answer = await within(greeted, timeoutMs, this.closed) ?? unanswered(this.address);
    return answer === "greeted" ? undefined : answer;
  }

  #onStreamEnd(failure: Failure): void {
    this.events.onEnd(this, failure);
    // After a denial the connection still works, so its single calls can get their answers.
    if (isDenial(failure.code)) {
      this.#failRequests(failure.message);
      this.retire();
    } else {
      this.close(failure.message);
    }
  }

  /** Gives the request an id, and queues it. A caller that stops waiting for the answer must call `forget`. */
  send(request: Request, onAnswer: (answer: Reply | Failure) => void, moves = 0): void {
    request.id = ++this.#lastId;
    this.#unsent.set(request.id, request);
    this.#waiting.set(request.id, { onAnswer, moves, bytes: sizeOf(request) });
    if (request.wait || request.sites) this.#patient.add(request.id);
    if (this.#isWriting) return;
    this.#isWriting = true;
    setImmediate(this.#flush); // All requests of this turn of the event loop share a frame.
  }

  #answer(id: number, answer: Reply | Failure): void {
    const waiting = this.#waiting.get(id);
    this.forget(id);
    waiting?.onAnswer(answer);
  }

  isUnsent(id: number): boolean {
    return this.#unsent.has(id);
  }

  forget(id: number): void {
    if (!this.#waiting.delete(id)) return;
    this.#unsent.delete(id);
    this.#patient.delete(id);
    this.#closeIfDone();
  }

  /**
   * Sends the next frame. gRPC gets one frame at a time, so that the requests for a stalled node stay in this queue,
   * from which they can be withdrawn.
   */
  readonly #flush = (): void => {
    const requests = [], nodeTimeUs = 1000 * this.nodeTime(now());
    let bytes = 0;
    for (const request of this.#unsent.values()) {
      // The program may have kept the event loop busy for long. The node would refuse this write, maybe too late for
      // the caller to hear that it is not applied.
      if (request.validUntilUs && request.validUntilUs <= nodeTimeUs) {
        this.#answer(request.id, notSentInTime(this.address));
        continue;
      }
      this.#unsent.delete(request.id);
      bytes += sizeOf(request);
      // Copy the request, because gRPC may encode the frame after a retry has changed the original.
      if (requests.push({ ...request }) >= FRAME_REQUESTS_MAX || bytes >= FRAME_BYTES) break;
    }
    this.#isWriting = requests.length > 0;
    if (!this.#isWriting) return;
    if (this.callsInFlight > 0) this.pulse.expect();
    this.#stream?.write({ requests }, () => setImmediate(this.#flush));
  };

  #failRequests(why: string): void {
    const lost = new Failure("lost", "UNAVAILABLE", why), unsent = gone(this.address);
    for (const id of this.#waiting.keys()) this.#answer(id, this.#unsent.has(id) ? unsent : lost);
  }

  /** Ends the waits of all calls for their answers. */
  dismissCalls(why: string): void {
    this.#failRequests(why);
    this.singles.dismiss(why);
  }

  /** Takes the connection out of use. Its watches move to another one, and it closes once its calls have ended. */
  retire(): void {
    this.#isRetired = true;
    this.singles.refuseFurther();
    this.#watches?.end(gone(this.address));
    if (this.pulse.isSilent) {
      this.#silenced.abort();
      this.#failRequests(unanswered(this.address).message);
    }
    this.#closeIfDone();
  }

  #closeIfDone(): void {
    if (this.#isRetired && this.#waiting.size === 0 && !this.singles.isAwaited) this.close();
  }

  close(why = gone(this.address).message): void {
    if (this.closed.aborted) return;
    // The end of the socket ends all calls of gRPC. The node would count it against a client that cancels each of them.
    this.#hangUp.abort();
    this.#channel.client.close();
    this.pulse.stop();
    this.dismissCalls(why);
    this.#watches?.end(new Failure("lost", "UNAVAILABLE", why));
  }
}
