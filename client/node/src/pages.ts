// Scans and ranges, page by page. The node that is asked gathers each page from the owners.
import { run, type Work } from "./calls.js";
import * as checks from "./checks.js";
import { codeOf, NotAppliedError } from "./errors.js";
import { SUSPECT_PATIENCE_MS } from "./health.js";
import type { Link } from "./link.js";
import { Op, QuorumMode, RangeReply, RangeRequest, ScanEntry, ScanPageReply, ScanPageRequest } from "./messages.js";
import type { RangeOptions, ScanOptions } from "./options.js";
import { factsOf } from "./request.js";
import { Item, type Page } from "./results.js";
import { Attempts, Failure, refused } from "./retry.js";
import { codeWithoutVersion, type Scope } from "./scope.js";
import type { Method } from "./single-calls.js";
import { now } from "./time.js";
import { EMPTY } from "./wire.js";

const PARTS_MAX = 16_384, PAGE_KEYS = 1000, UINT32_MAX = 2 ** 32 - 1;
const SCAN = { name: "Kv/Scan", request: ScanPageRequest, reply: ScanPageReply };
const RANGE = { name: "Kv/Range", request: RangeRequest, reply: RangeReply };

type PageReply = ScanPageReply | RangeReply;

function scanRequest(options: ScanOptions) {
  const parts = checks.integer(options.parts ?? 1, "parts", 1, PARTS_MAX);
  return { prefix: checks.keyPart(options.prefix ?? EMPTY, "prefix"), parts,
    cursor: checks.bytes(options.cursor ?? EMPTY, "cursor"),
    part: checks.integer(options.part ?? 0, "part", 0, parts - 1),
    knowsTypes: true, knowsCollections: true, knowsTablets: true };
}

export function rangeRequest(prefix: checks.Bytes, options: RangeOptions) {
  checks.optional(options.onPartial, "onPartial");
  return { prefix: checks.keyPart(prefix, "prefix"), reverse: options.reverse,
    start: checks.keyPart(options.start ?? EMPTY, "start"), end: checks.keyPart(options.end ?? EMPTY, "end"),
    cursor: checks.bytes(options.cursor ?? EMPTY, "cursor") };
}

const limitOf = (options: RangeOptions, usual: number): number =>
  checks.integer(options.limit ?? usual, "limit", 1, Number.MAX_SAFE_INTEGER);

export function scanPage(options: ScanOptions): Work<Page> {
  const request = scanRequest(options);
  return async (scope) => {
    const { entries, nowMs, cursor, done, parts } = await fetchPage(scope, SCAN, { ...request, strict: scope.strict });
    if (request.parts > 1 && parts !== request.parts) {
      throw new NotAppliedError("UNIMPLEMENTED",
        "this node is of a release without parallel scans: upgrade the cluster to 0.6, or scan in one part");
    }
    return { items: entries.map((entry) => new Item(entry, nowMs, request.cursor)), cursor, done };
  };
}

export function rangePage(prefix: checks.Bytes, options: RangeOptions): Work<Page> {
  const request = rangeRequest(prefix, options), limit = Math.min(limitOf(options, PAGE_KEYS), UINT32_MAX);
  const { onPartial } = options, keysOnly = Boolean(options.keysOnly);
  return async (scope) => {
    const mode = scope.strict ? QuorumMode.STRICT : QuorumMode.SLOPPY;
    const reply = await fetchPage(scope, RANGE, { ...request, limit, mode, keysOnly }, request.prefix);
    const facts = factsOf(reply);
    if (facts.partial) onPartial?.(facts);
    // Nodes before release 0.7 send whole entries, even if only keys are asked for.
    const entries = keysOnly ? reply.entries.map(({ key }) => ({ ...ScanEntry.empty(), key })) : reply.entries;
    const items = entries.map((entry) => new Item(entry, reply.nowMs, request.cursor, facts, keysOnly));
    return { items, cursor: reply.cursor, done: reply.done, facts };
  };
}

export async function* scan(scope: Scope, options: ScanOptions): AsyncGenerator<Item, void> {
  // The request has copies of the caller's buffers, which may change between two pages.
  const { prefix, cursor, part, parts } = scanRequest(options), next = { prefix, cursor, part, parts };
  for (;;) {
    const page = await run(scope, "scan", () => scanPage(next));
    yield* page.items;
    if (page.done) return;
    next.cursor = page.cursor;
  }
}

export async function* range(scope: Scope, given: checks.Bytes, options: RangeOptions): AsyncGenerator<Item, void> {
  const { prefix, start, end, cursor } = rangeRequest(given, options), next = { ...options, start, end, cursor };
  for (let left = limitOf(options, Number.MAX_SAFE_INTEGER); left > 0;) {
    next.limit = Math.min(left, PAGE_KEYS);
    const page = await run(scope, "range", () => rangePage(prefix, next));
    yield* page.items;
    left = page.done ? 0 : left - page.items.length;
    next.cursor = page.cursor;
  }
}

/**
 * Asks one node after another until one returns the page. With a `key`, chooses the nodes as a get of that key would.
 */
async function fetchPage<Q, R extends PageReply>(scope: Scope, method: Method<Q, R>, request: Partial<Q>,
  key?: Buffer): Promise<R> {
  const { cluster, bucket, quorum } = scope, attempts = new Attempts(scope, now() + scope.timeoutMs);
  const ask = async (link: Link): Promise<R | Failure> => {
    const { health } = link, sent = now(), asksOthers = cluster.hasOther(link);
    const roundTrip = attempts.roundTrip = health.roundTrip;
    // When its timeout ends, the node returns a partial page. So a short timeout loses no work.
    const patience = Math.min(2 * cluster.failoverMs, health.isSuspect ? SUSPECT_PATIENCE_MS + roundTrip : Infinity);
    const time = Math.min(attempts.deadline - sent, asksOthers ? attempts.stretched(patience) : Infinity);
    const page = await link.singles.ask(method, { ...request, bucket, quorum, asksOthers },
      { until: sent + time, attempts, signals: [scope.signal, link.silenced] });
    if (page instanceof Failure) {
      if (page.cause === "silent") health.noteSilence(time);
      return page;
    }
    health.noteServed();
    if ("facts" in page) cluster.noteVersion(link, factsOf(page).stateVersion);
    if (page.code) return refused(codeWithoutVersion(scope, codeOf(page.code), attempts.count), page.message);
    if (key) health.reads.note(now() - sent, now());
    return page;
  };
  for (;;) {
    attempts.throwIfEnded();
    const link = cluster.choose(key ? cluster.ring.owners(bucket, key) : [], attempts.tried,
      key && { op: Op.GET, key, ifUnchanged: false, sites: 0 });
    const answer = link ? await ask(link) : cluster.whyNone();
    if (!(answer instanceof Failure)) return answer;
    await attempts.retry(answer, link);
  }
}
