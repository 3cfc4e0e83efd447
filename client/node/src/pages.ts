// Scans and ranges, page by page. The node that is asked gathers each page from the owners.
import * as checks from "./checks.js";
import { codeOf, NotAppliedError } from "./errors.js";
import { SUSPECT_PATIENCE_MS } from "./health.js";
import type { Link, Method } from "./link.js";
import { Op, QuorumMode, RangeReply, RangeRequest, ScanPageReply, ScanPageRequest } from "./messages.js";
import type { RangeOptions, ScanOptions } from "./options.js";
import { factsOf } from "./request.js";
import { Item } from "./results.js";
import { Attempts, budgetUs, Failure, refused } from "./retry.js";
import { codeWithoutVersion, type Scope } from "./scope.js";
import { now } from "./time.js";
import { EMPTY } from "./wire.js";

const PARTS_MAX = 16_384, PAGE_KEYS = 1000;
const SCAN = { name: "Kv/Scan", request: ScanPageRequest, reply: ScanPageReply };
const RANGE = { name: "Kv/Range", request: RangeRequest, reply: RangeReply };

type Page = ScanPageReply | RangeReply;

export async function* scan(scope: Scope, options: ScanOptions): AsyncGenerator<Item, void> {
  const parts = checks.integer(options.parts ?? 1, "parts", 1, PARTS_MAX);
  const request = { prefix: checks.keyPart(options.prefix ?? EMPTY, "prefix"), strict: scope.strict, parts,
    cursor: checks.bytes(options.cursor ?? EMPTY, "cursor"),
    part: checks.integer(options.part ?? 0, "part", 0, parts - 1),
    knowsTypes: true, knowsCollections: true, knowsTablets: true };
  for (;;) {
    const page = await fetchPage(scope, SCAN, request);
    if (parts > 1 && page.parts !== parts) {
      throw new NotAppliedError("UNIMPLEMENTED",
        "this node is of a release without parallel scans: upgrade the cluster to 0.6, or scan in one part");
    }
    for (const entry of page.entries) yield new Item(entry, page.nowMs, request.cursor);
    if (page.done) return;
    request.cursor = page.cursor;
  }
}

export async function* range(scope: Scope, prefix: Buffer, options: RangeOptions): AsyncGenerator<Item, void> {
  let left = checks.integer(options.limit ?? Number.MAX_SAFE_INTEGER, "limit", 1, Number.MAX_SAFE_INTEGER);
  const request = { prefix, reverse: options.reverse, start: checks.keyPart(options.start ?? EMPTY, "start"),
    end: checks.keyPart(options.end ?? EMPTY, "end"), cursor: checks.bytes(options.cursor ?? EMPTY, "cursor"),
    mode: scope.strict ? QuorumMode.STRICT : QuorumMode.SLOPPY };
  if (options.onPartial !== undefined) checks.callable(options.onPartial, "onPartial");
  while (left > 0) {
    const page = await fetchPage(scope, RANGE, { ...request, limit: Math.min(left, PAGE_KEYS) }, prefix);
    const facts = factsOf(page);
    if (facts.partial) options.onPartial?.(facts);
    for (const entry of page.entries) yield new Item(entry, page.nowMs, request.cursor, facts);
    left = page.done ? 0 : left - page.entries.length;
    request.cursor = page.cursor;
  }
}

/**
 * Asks one node after another until one returns the page. With a `key`, chooses the nodes as a get of that key would.
 */
async function fetchPage<Q, R extends Page>(scope: Scope, method: Method<Q, R>, request: Partial<Q>, key?: Buffer):
  Promise<R> {
  const { cluster, bucket, quorum } = scope, attempts = new Attempts(scope, now() + scope.timeoutMs);
  const ask = async (link: Link): Promise<R | Failure> => {
    const { health } = link, sent = now(), asksOthers = cluster.hasOther(link);
    const roundTrip = attempts.roundTrip = health.roundTrip;
    // When its timeout ends, the node returns a partial page. So a short timeout loses no work.
    const patience = Math.min(2 * cluster.failoverMs, health.isSuspect ? SUSPECT_PATIENCE_MS + roundTrip : Infinity);
    const time = Math.min(attempts.deadline - sent, asksOthers ? attempts.stretched(patience) : Infinity);
    const page = await link.ask(method, { ...request, bucket, quorum, asksOthers, budgetUs: budgetUs(time, roundTrip) },
      time, scope.signal);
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
    await attempts.retry(answer);
  }
}
