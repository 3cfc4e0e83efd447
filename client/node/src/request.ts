// Sends one request for one key on a node's request stream, and retries it.
import { blaming, codeOf, ConditionFailedError, type HengeError, isTransient, NotAppliedError,
  OutcomeUnknownError } from "./errors.js";
import { isRead, type Routed, SUSPECT_PATIENCE_MS, VALID_MAX_MS } from "./health.js";
import { type Link, sizeOf } from "./link.js";
import { Condition, Facts, Op, Outcome, QuorumMode, type Reply, Request } from "./messages.js";
import type { Receipt } from "./results.js";
import { Attempts, budgetUs, Failure, NO_TURN } from "./retry.js";
import type { Scope } from "./scope.js";
import { afterInput, now, onAbort } from "./time.js";
import { randomBits } from "./wire.js";

/**
 * The causal context that covers no version. Before cluster version 0.7 a node returns an empty one instead, with which
 * a put of another SDK would replace all values.
 */
export const COVERS_NOTHING = Buffer.from([0]);
// So many nodes may leave a call to the other owners. The next one serves it with the owners that it reaches.
const PASSED_ON_MAX = 3;
// A healthy node works for up to this long on one step of the count or the delete of a range.
const RANGE_STEP_MS = 250;

type Silence = "silent" | "unsent";
type Answer = Reply | Failure | Silence;

export const factsOf = (reply: { facts: Facts | undefined }): Facts => reply.facts ?? Facts.empty();

/** Returns whether the reply to a get shows the key, which may be absent. */
export const answersGet = ({ code, outcome }: Reply): boolean =>
  code === 0 || (codeOf(code) === "NOT_FOUND" && outcome !== Outcome.NOT_APPLIED);

function verdict(reply: Reply): HengeError {
  const code = codeOf(reply.code);
  if (reply.outcome !== Outcome.NOT_APPLIED) return new OutcomeUnknownError(code, reply.message);
  if (code === "ABORTED") return new ConditionFailedError(reply.message, reply.values[0], reply.version);
  return new NotAppliedError(code, reply.message);
}

export class Call {
  readonly message: Request;
  readonly attempts: Attempts;
  /** If true, this read fails at once when no owner is reachable. */
  givesWay = false;
  /** Reply.mayRedo of the last attempt that has failed. */
  mayRedo = false;
  /** Until then a node may still begin an unanswered attempt that could undo later writes. */
  lateUntil = 0;
  /** The number of attempts with `wantsMajority` that a node has refused. */
  #passedOn = 0;
  readonly #writes: boolean;
  readonly #route: Routed;
  readonly #begun = now();

  constructor(private readonly scope: Scope, op: number, key: Buffer, fields?: Partial<Request>, deadline?: number) {
    const message = this.message = Object.assign(Request.empty(), fields);
    this.attempts = new Attempts(scope, deadline ?? this.#begun + scope.timeoutMs, this.#begun);
    this.#writes = !isRead(op);
    // In a versioned bucket, the put of an absent key needs the key's lease, as one with `ifUnchanged` does.
    const seeksLease = op === Op.SET && message.condition === Condition.ABSENT &&
      (scope.cluster.ring.bucket(scope.bucket)?.kind ?? "versioned") === "versioned";
    this.#route = seeksLease ? { op, key, ifUnchanged: true, sites: scope.sites } : message;
    message.op = op;
    message.key = key;
    message.bucket = scope.bucket;
    message.quorum = scope.quorum;
    message.mode = scope.strict ? QuorumMode.STRICT : QuorumMode.SLOPPY;
    if (!this.#writes) return;
    message.opIdHigh = randomBits();
    message.opIdLow = randomBits();
    message.sites = scope.sites;
  }

  async write(): Promise<Receipt> {
    const reply = await this.send(), facts = factsOf(reply);
    const context = reply.context.length > 0 || facts.linearizable || facts.typed ? reply.context :
      Buffer.from(COVERS_NOTHING);
    return { context, siblings: reply.siblings, version: reply.version, facts, written: true };
  }

  async send(): Promise<Reply> {
    const { attempts, message } = this, { cluster, signal } = this.scope;
    // The requests of a lock bypass the limit on calls in flight, so that the lock can't expire while its renewal waits
    // behind other calls.
    const inFlight = message.holder ? undefined : cluster.inFlight, bytes = sizeOf(message);
    attempts.throwIfEnded();
    if (inFlight && !inFlight.enter(bytes) && !await inFlight.awaitTurn(bytes, attempts.lastTurn, signal)) {
      attempts.throwIfEnded();
      throw new NotAppliedError(NO_TURN.code, `${NO_TURN.message} or inFlightMax`);
    }
    try {
      for (;;) {
        attempts.throwIfEnded();
        const owners = cluster.ring.owners(message.bucket, message.key);
        const link = cluster.choose(owners, attempts.tried, this.#route);
        // A conditional write may ask all nodes, since it would lose its lease on the wrong side.
        const passedOnMax = this.#route.ifUnchanged ? Math.max(PASSED_ON_MAX, cluster.size - 1) : PASSED_ON_MAX;
        message.wantsMajority = this.#passedOn < passedOnMax && cluster.hasUntriedOwner(owners, attempts.tried);
        const answer = link ? await this.#ask(link) : cluster.whyNone();
        if (!(answer instanceof Failure)) {
          attempts.succeed();
          return answer;
        }
        if (this.#writes && answer.mayHaveRun) attempts.doubt = answer.message;
        await attempts.retry(answer, link);
      }
    } finally {
      inFlight?.leave(bytes);
    }
  }

  async #ask(link: Link): Promise<Reply | Failure> {
    const { attempts, message } = this, { cluster } = this.scope, { health } = link, { deadline } = attempts;
    const sent = now();
    if (sent >= deadline) {
      return new Failure("unsent", "DEADLINE_EXCEEDED", "no time is left for the call: give a longer timeoutMs");
    }
    const roundTrip = attempts.roundTrip = health.roundTrip;
    const patience =
      attempts.stretched(Math.min(cluster.failoverMs, health.isSuspect ? SUSPECT_PATIENCE_MS + roundTrip : Infinity));
    // A write that waits for other sites does not fail over, because another node would have to wait just as long.
    let until = message.sites ? deadline : Math.min(sent + patience, deadline);
    let due = until;
    if (message.replace) {
      due = Math.min(due, sent + (attempts.count > 1 ? attempts.stretched(VALID_MAX_MS) :
        health.replaceValidity(sizeOf(message), link.callsInFlight)));
    } else if (message.range) {
      until = Math.min(until + RANGE_STEP_MS, deadline);
    }
    message.budgetUs = budgetUs(deadline - sent, roundTrip);
    message.asksOthers = cluster.hasOther(link);
    if (this.#writes) {
      message.attempt = attempts.count;
      message.validUntilUs = Math.max(Math.floor(link.nodeTime(due) * 1000), 1);
    }
    if (attempts.doubt !== undefined) {
      message.retry = true;
      message.retryAgeUs = Math.ceil((due - this.#begun) * 1000);
    }
    const answer = await this.#await(link, sent, until, patience), at = now();
    if (typeof answer === "string") return this.#judgeSilence(link, answer, patience, deadline - sent);
    if (answer instanceof Failure) {
      if (!answer.mayHaveRun || !this.#mayUndoLaterWrites()) return answer;
      this.lateUntil = due;
      return new Failure(answer.cause, answer.code, answer.message, 0, due - at);
    }
    if (message.replace && !message.sites) health.noteReplace(at - sent);
    if (answer.code !== 0 && !(message.op === Op.GET && answersGet(answer))) return this.#judge(link, answer);
    health.noteServed(at);
    // A step takes as long as its range is large, which says nothing about the node.
    if (!message.range) health.latencyOf(this.#route)?.note(at - sent, at);
    return answer;
  }

  /** Sends the request, and waits for its answer. If none comes, says whether the request has left the client. */
  #await(link: Link, sent: number, until: number, patience: number): Promise<Answer> {
    const { cluster, signal } = this.scope;
    return new Promise((resolve) => {
      let timer: NodeJS.Timeout | undefined;
      const finish = (answer: Answer): void => {
        clearTimeout(timer);
        timer = undefined;
        unlisten?.();
        // Only the success of the last attempt says that the earlier ones are overruled, so a late reply is dropped.
        link.forget(id);
        resolve(answer);
      };
      const look = (): void => {
        if (!timer) return;
        // Keep waiting while the node serves other calls: the node is then healthy, and only this call is slow.
        const next = Math.max(until, cluster.hasOther(link) ? link.health.servedAt + patience : now() + patience);
        const left = Math.min(next, this.attempts.deadline) - now();
        if (left > 0) timer = afterInput(look, left);
        else finish(link.isUnsent(id) ? "unsent" : "silent");
      };
      timer = afterInput(look, Math.round(until - sent));
      link.send(this.message, finish, this.attempts.moves);
      const { id } = this.message, unlisten = signal && onAbort(signal, () => {
        finish(new Failure(link.isUnsent(id) ? "unsent" : "lost", "CANCELLED", `${link.address} had not answered yet`));
      });
    });
  }

  #judgeSilence({ address, health }: Link, cause: Silence, patience: number, timeGiven: number): Failure {
    const { roundTrip } = this.attempts;
    if (timeGiven < 2 * roundTrip) {
      return new Failure(cause, "DEADLINE_EXCEEDED", `too little time was left for ${address}, whose answers take ` +
        `${Math.ceil(roundTrip)} ms: give the call a longer timeoutMs`);
    }
    health.noteSilence(patience);
    return new Failure(cause, "DEADLINE_EXCEEDED", `no answer from ${address} in time`);
  }

  #mayUndoLaterWrites(): boolean {
    const { op, replace, bucket } = this.message;
    if (!this.#writes || op === Op.RENEW || op === Op.UNLOCK) return false;
    return replace || op === Op.TOUCH || op === Op.PERSIST || op === Op.SET || op === Op.DELETE_RANGE ||
      this.scope.cluster.ring.bucket(bucket)?.conflict !== "siblings";
  }

  #judge({ health }: Link, reply: Reply): Failure {
    const { attempts, message } = this, { cluster } = this.scope, facts = factsOf(reply);
    const isNotApplied = reply.outcome === Outcome.NOT_APPLIED;
    let code = codeOf(reply.code);
    // Two answers also hold for all earlier attempts, and so end the call: an answer of the sequencer (the node that
    // orders the key's writes), and the answer that the key has changed. But a step of a range consists of many writes.
    const isBySequencer = this.#writes && facts.needed && (facts.linearizable || facts.typed);
    if (!message.range && (isBySequencer || (code === "ABORTED" && isNotApplied))) {
      health.noteServed();
      throw blaming(verdict(reply), reply.failedItem);
    }
    if (this.givesWay && facts.withoutOwner) throw new NotAppliedError(code, reply.message);
    // If the node asked no replicas for a retry, this attempt did nothing and counts as refused. The node reports an
    // unknown outcome only because an earlier attempt may have been applied.
    const isRefused = this.#writes ? isNotApplied || (message.retry && !facts.needed) : !facts.needed;
    this.mayRedo = reply.mayRedo;
    if (message.wantsMajority && isRefused && code === "UNAVAILABLE") this.#passedOn++;
    if (isRefused) code = cluster.codeOfRefusal(code, facts.stateVersion);
    if (isRefused && reply.busyKey) {
      // Another write holds the key's lease. Retry the same node, since any other node would wait for that lease too.
      [attempts.tried, this.#passedOn] = [[], 0];
    } else if (isRefused && isTransient(code)) {
      // The first attempt of a write that replaces all values has so little time that a healthy node may miss the
      // deadline. Such a refusal doesn't count against the node's health.
      if (!(message.replace && attempts.count === 1 && code === "DEADLINE_EXCEEDED")) health.noteRefusal();
    } else if (isTransient(code)) {
      health.noteFailure(cluster.failoverMs);
    }
    if (isRefused && code === "DATA_LOSS") code = "UNAVAILABLE"; // Only this node's copy is damaged.
    return new Failure(isRefused ? "refused" : "failed", code, reply.message, reply.retryAfterMs, 0, reply.failedItem);
  }
}
