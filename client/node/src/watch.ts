// The changes of watched keys, across reconnections.
import type { ServiceError } from "@grpc/grpc-js";
import { failureOf } from "./dialer.js";
import { isTransient, NotAppliedError } from "./errors.js";
import type { Link } from "./link.js";
import type { WatchChange, WatchReply, WatchRequest } from "./messages.js";
import { Entry } from "./results.js";
import { Attempts, Failure } from "./retry.js";
import { codeWithoutVersion, type Scope } from "./scope.js";
import { now, onAbort, sleep } from "./time.js";

const SILENCE_MAX_MS = 6000, PAUSE_MS = 50, PAUSE_MAX_MS = 1000;
const WATCHES_MAX = 512; // Each watch uses one of the 1,024 calls that a node takes on a connection.

const isSame = (a: WatchChange | undefined, b: WatchChange): boolean => a === undefined ? b.values.length === 0 :
  a.version === b.version && a.values.length === b.values.length &&
    a.values.every((value, i) => b.values[i]?.equals(value));

/** A copy of the watched keys. After a reconnection it filters the new snapshot, so that only changes are yielded. */
class Mirror {
  hasSnapshot = false;
  readonly #present = new Map<string, WatchChange>();
  #unnamed = new Map<string, WatchChange>();

  *take({ beginsSnapshot, changes, endsSnapshot }: WatchReply): Generator<Entry> {
    if (beginsSnapshot) this.#unnamed = new Map(this.#present);
    for (const change of changes) yield* this.#apply(change);
    if (!endsSnapshot) return;
    for (const { key } of this.#unnamed.values()) yield* this.#apply({ key, values: [], version: 0n });
    this.hasSnapshot = true;
  }

  *#apply(change: WatchChange): Generator<Entry> {
    const name = change.key.toString("latin1");
    this.#unnamed.delete(name);
    if (isSame(this.#present.get(name), change)) return;
    if (change.values.length > 0) this.#present.set(name, change);
    else this.#present.delete(name);
    // The reader gets copies, because it may change them.
    yield new Entry(Buffer.from(change.key), change.values.map((value) => Buffer.from(value)), change.version);
  }
}

/**
 * Yields the replies of one node, and finally the failure that has ended the stream. The time that the reader spends on
 * a reply does not count as the node's silence.
 */
async function* repliesOf(link: Link, request: WatchRequest, patience: () => number,
  signal?: AbortSignal): AsyncGenerator<WatchReply | Failure> {
  const call = link.watch(request), cancel = (): void => { call.cancel(); }, unlisten = onAbort(signal, cancel);
  let failure: Failure | undefined;
  const giveUp = (): void => {
    failure = new Failure("silent", "UNAVAILABLE", `${link.address}: no answer in time`);
    cancel();
  };
  let timer = setTimeout(giveUp, patience());
  try {
    for await (const reply of call) {
      clearTimeout(timer);
      yield reply as WatchReply;
      timer = setTimeout(giveUp, patience());
    }
  } catch (error) {
    failure ??= failureOf(link.address, error as ServiceError);
  } finally {
    clearTimeout(timer);
    unlisten?.();
    cancel();
  }
  yield failure ?? new Failure("lost", "UNAVAILABLE", `${link.address} has ended the watch`);
}

export async function* watch(scope: Scope, request: WatchRequest): AsyncGenerator<Entry, void> {
  const { cluster, signal, timeoutMs } = scope, mirror = new Mirror();
  const attempts = new Attempts({ cluster, signal: undefined }, Infinity);
  const isOver = (): boolean => cluster.closing.aborted || signal?.aborted === true;
  // Until the first snapshot is complete, the timeout applies to each message of the snapshot. A node gets only half of
  // the timeout, so that there is time to ask another node if the first is frozen.
  let deadline = now() + timeoutMs, failures = 0;
  const patience = (): number => mirror.hasSnapshot ? SILENCE_MAX_MS :
    Math.max(Math.min(Math.max((deadline - now()) / 2, cluster.failoverMs), deadline - now(), SILENCE_MAX_MS), 1);
  attempts.throwIfEnded();
  if (cluster.watches >= WATCHES_MAX) {
    throw new NotAppliedError("RESOURCE_EXHAUSTED",
      `this client has ${WATCHES_MAX} watches: watch a prefix, or make another client`);
  }
  cluster.watches++;
  try {
    while (!isOver()) {
      const link = cluster.choose([], attempts.tried);
      for await (const answer of link ? repliesOf(link, request, patience, signal) : [cluster.whyNone()]) {
        if (isOver()) return;
        if (answer instanceof Failure) {
          const code = codeWithoutVersion(scope, answer.code, ++failures);
          if (!isTransient(code) || (!mirror.hasSnapshot && now() >= deadline)) {
            throw new NotAppliedError(code, answer.message);
          }
          await sleep(Math.min((failures - 1) * PAUSE_MS, PAUSE_MAX_MS), signal, cluster.closing);
          break;
        }
        for (const entry of mirror.take(answer)) {
          yield entry;
          if (isOver()) return;
          deadline = now() + timeoutMs;
        }
        if (answer.endsSnapshot) failures = 0;
      }
    }
  } finally {
    cluster.watches--;
  }
}
