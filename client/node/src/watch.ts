// The changes of watched keys, across reconnections.
import { isDenial, isTransient, NotAppliedError } from "./errors.js";
import { CLOSED } from "./lifetime.js";
import type { Link } from "./link.js";
import type { WatchChange, WatchReply, WatchRequest } from "./messages.js";
import { Entry } from "./results.js";
import { Attempts, Failure } from "./retry.js";
import { bucketName, codeWithoutVersion, type Scope } from "./scope.js";
import { isAnyAborted, now, onAnyAbort, type Signals, sleep, within } from "./time.js";
import { SILENCE_MAX_MS } from "./watch-stream.js";

const PAUSE_MS = 50, PAUSE_MAX_MS = 1000;
// How long a watch that has begun outlasts denials while the credentials can't be read.
const UNREADABLE_MAX_MS = 10_000;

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
 * Yields the replies of one node, and finally the failure that has ended the watch there. It asks for a reply only when
 * the reader has taken the last one, so that the node skips the states that a slow reader has missed.
 */
async function* repliesOf(link: Link, request: WatchRequest, patience: () => number, ends: Signals):
  AsyncGenerator<WatchReply | Failure> {
  const watch = link.watch(request);
  // The reader may never come back to this generator, so the signals close the watch themselves.
  const unlisten = onAnyAbort(ends, () => {
    unlisten();
    watch.close();
  });
  try {
    for (;;) {
      yield await within(watch.next(), patience()) ??
        new Failure("silent", "UNAVAILABLE", `${link.address}: no answer in time`);
    }
  } finally {
    unlisten();
    watch.close();
  }
}

export async function* watch(scope: Scope, request: WatchRequest, onSynced?: () => void): AsyncGenerator<Entry, void> {
  const { cluster, signal, timeoutMs } = scope, { closing } = cluster.life, ends = [signal, closing];
  const attempts = new Attempts({ cluster, signal, ended: closing }, Infinity), mirror = new Mirror();
  // Until the first snapshot is complete, the timeout applies to each message of the snapshot. A node gets only half of
  // the timeout, so that there is time to ask another node if the first is frozen. Later the stream notices silence.
  let deadline = now() + timeoutMs, failures = 0, deniedAt: number | undefined;
  const patience = (): number => mirror.hasSnapshot ? Infinity :
    Math.min(Math.max((deadline - now()) / 2, cluster.failoverMs), deadline - now(), SILENCE_MAX_MS);
  const recover = async (ending: Failure, link: Link | undefined): Promise<void> => {
    const failure = await attempts.reconsider(ending, link), code = codeWithoutVersion(scope, failure.code, ++failures);
    if (isAnyAborted(ends)) return;
    const awaitsCredentials = isDenial(code) && mirror.hasSnapshot && attempts.credentialsProblem !== "" &&
      now() < (deniedAt ??= now()) + UNREADABLE_MAX_MS;
    if (!(isTransient(code) || awaitsCredentials) || (!mirror.hasSnapshot && now() >= deadline)) {
      cluster.log.warn(`a watch in the bucket ${bucketName(scope)} has ended with ${code}`);
      throw new NotAppliedError(code, failure.message);
    }
    await sleep(Math.min((failures - 1) * PAUSE_MS, PAUSE_MAX_MS), ...ends);
  };
  if (closing.aborted) throw new NotAppliedError("CANCELLED", CLOSED);
  while (!isAnyAborted(ends)) {
    const link = cluster.choose([], attempts.tried);
    let failure = link ? undefined : cluster.whyNone();
    for await (const answer of link ? repliesOf(link, request, patience, ends) : []) {
      if (isAnyAborted(ends)) return;
      if (answer instanceof Failure) {
        failure = answer;
        break;
      }
      const wasSynced = mirror.hasSnapshot;
      attempts.noteAdmitted();
      for (const entry of mirror.take(answer)) {
        yield entry;
        if (isAnyAborted(ends)) return;
        deadline = now() + timeoutMs;
      }
      if (answer.endsSnapshot) [failures, deniedAt] = [0, undefined];
      if (answer.endsSnapshot && !wasSynced) onSynced?.();
    }
    if (failure) await recover(failure, link);
  }
}
