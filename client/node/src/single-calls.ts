// The calls of one connection outside its request stream. They keep to the bounds of docs/reference/other-languages.md,
// because a node takes only so many at once, and cuts a connection that cancels too many.
import type { ClientUnaryCall } from "@grpc/grpc-js";
import { type Channel, failureOf, gone, unanswered } from "./dialer.js";
import { isDenial } from "./errors.js";
import { InFlight } from "./in-flight.js";
import type { Link } from "./link.js";
import type { Debt } from "./pulse.js";
import { type Attempts, budgetUs, Failure, NO_TURN } from "./retry.js";
import { isAnyAborted, now, type Signals, within } from "./time.js";
import { type Codec, decoder, encoder } from "./wire.js";

// Together these stay below the 1,024 calls that a node takes.
const OPEN_MAX = 900, ORDERS_MAX = 32;
const CANCELS_MAX = 500, CANCELS_PERIOD_MS = 1000;

export interface Method<Q, R> { name: string; request: Codec<Q>; reply: Codec<R> }

export interface Limits {
  /** When the wait for the answer ends. */
  until: number;
  /** They say when the wait for a turn ends, and how often the call has left a silent connection. */
  attempts: Pick<Attempts, "lastTurn" | "moves">;
  /** These end both waits. */
  signals: Signals;
  /** The size of the request, if it may be large. */
  bytes?: number;
  /** Is called when the call has got its turn. */
  onSent?: () => void;
}

export class SingleCalls {
  /** The calls whose answer the node owes, if only to a caller that has given up. */
  readonly open = new Set<Debt>();
  readonly #turns = new InFlight(OPEN_MAX);
  readonly #orderTurns = new InFlight(ORDERS_MAX);
  readonly #refusing = new AbortController();
  /** Each of these ends the wait of one call for its answer. */
  readonly #waits = new Set<(failure: Failure) => void>();
  #awaited = 0;
  #cancels = 0;
  #cancelsSince = now();

  /** `onEnd` is called after each call of `ask`. */
  constructor(private readonly link: Link, private readonly channel: Channel, private readonly onEnd: () => void) {}

  /** Whether a caller of `ask` still waits. */
  get isAwaited(): boolean {
    return this.#awaited > 0;
  }

  /** Makes a call in its turn. If the request has the field `budgetUs`, that gets the time which is left then. */
  async ask<Q, R>(method: Method<Q, R>, request: Partial<Q>, limits: Limits): Promise<R | Failure> {
    const { until, attempts: { lastTurn, moves }, signals, bytes = 0 } = limits, { address, health } = this.link;
    const ends = [...signals, this.#refusing.signal];
    const hasTurn = this.#turns.enter(bytes) || await this.#turns.awaitTurn(bytes, Math.min(lastTurn, until), ...ends);
    if (isAnyAborted(ends)) {
      if (hasTurn) this.#turns.leave(bytes);
      return gone(address);
    }
    if (!hasTurn) return NO_TURN;
    limits.onSent?.();
    this.#awaited++;
    try {
      const left = until - now();
      return await this.#call(method, { ...request, budgetUs: budgetUs(left, health.roundTrip) }, left, signals,
        { bytes, moves }, () => { this.#turns.leave(bytes); });
    } finally {
      this.#awaited--;
      this.onEnd();
    }
  }

  /** Makes a call of the client itself, which must not wait behind those of the program. */
  askAtOnce<Q, R>(method: Method<Q, R>, request: Partial<Q>, timeoutMs: number): Promise<R | Failure> {
    return this.#call(method, request, timeoutMs, [], { bytes: 0, moves: 0 });
  }

  /**
   * Sends an order about an open call, and waits for its answer. Orders have turns of their own, since the open calls
   * may hold all others. One that is still waiting is dropped once `needless` is aborted.
   */
  async tell<Q, R>(method: Method<Q, R>, order: Partial<Q>, needless: AbortSignal): Promise<void> {
    if (!this.#orderTurns.enter(0) && !await this.#orderTurns.awaitTurn(0, Infinity, needless)) return;
    await this.askAtOnce(method, order, Infinity);
    this.#orderTurns.leave(0);
  }

  /** The call has no deadline, at which gRPC would cancel it. `onClosed` is called once it is over for gRPC, too. */
  async #call<Q, R>(method: Method<Q, R>, request: Partial<Q>, timeoutMs: number, signals: Signals,
    debt: Debt, onClosed?: () => void): Promise<R | Failure> {
    const { address, closed, pulse } = this.link;
    if (closed.aborted) return gone(address);
    const { promise: answered, resolve: settle } = Promise.withResolvers<R | Failure>();
    const call = this.channel.client.makeUnaryRequest(`/henge.v1.${method.name}`, encoder(method.request),
      decoder(method.reply), request, this.channel.metadata, (error, reply) => {
        const answer = error ? failureOf(address, error) : reply as R;
        this.open.delete(debt);
        onClosed?.();
        if (!(answer instanceof Failure) || isDenial(answer.code)) this.#noteAnswer();
        settle(answer);
      });
    this.open.add(debt);
    this.#waits.add(settle);
    pulse.expect();
    const answer = await within(answered, timeoutMs, ...signals);
    this.#waits.delete(settle);
    if (answer) return answer;
    this.#abandon(call);
    if (isAnyAborted(signals)) return new Failure("lost", "UNAVAILABLE", `${address} had not answered yet`);
    return unanswered(address);
  }

  #noteAnswer(): void {
    this.link.pulse.hear();
    // A stalled node sees all cancellations at once when it goes on. So only an answer begins a new count.
    if (now() >= this.#cancelsSince + CANCELS_PERIOD_MS) [this.#cancels, this.#cancelsSince] = [0, now()];
  }

  /** Cancels a call, or beyond the bound leaves it open until its answer. */
  #abandon(call: ClientUnaryCall): void {
    if (this.#cancels >= CANCELS_MAX) return;
    this.#cancels++;
    call.cancel();
  }

  /** Sends the calls that wait for their turn, and all later ones, to another connection. */
  refuseFurther(): void {
    this.#refusing.abort();
  }

  /** Ends the waits for answers, for a connection that is about to close. */
  dismiss(why: string): void {
    this.refuseFurther();
    for (const settle of this.#waits) settle(new Failure("lost", "UNAVAILABLE", why));
  }
}
