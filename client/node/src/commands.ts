// One Redis command, through Kv.Execute. The client doesn't know which commands write. So after an unanswered attempt
// it marks the next attempt as a retry. A node runs a retry only if the command is a read.
import { bound, type Work } from "./calls.js";
import * as checks from "./checks.js";
import { codeOf, CommandError, invalid, OutcomeUnknownError } from "./errors.js";
import type { Link } from "./link.js";
import { type CommandValue, CommandValueKind as Kind, ExecuteReply, ExecuteRequest, Outcome } from "./messages.js";
import { Attempts, Failure, refused } from "./retry.js";
import { commandBucket, refuseSites, type Scope } from "./scope.js";
import { now, sleep, within } from "./time.js";
import { EMPTY, randomBits } from "./wire.js";

// A node takes messages of 10 MiB. gRPC's error for a larger one would look like a lost reply.
const REQUEST_BYTES_MAX = 10 << 20;
const OTHER_FIELDS_BYTES_MAX = 128;
const END_WAIT_INTERVAL_MS = 100;
const EXECUTE = { name: "Kv/Execute", request: ExecuteRequest, reply: ExecuteReply };

export type Word = checks.Bytes | number | bigint;
/**
 * The result of a Redis command. An integer is a bigint, a status is a string, and a map is an array in which each name
 * is followed by its value.
 */
export type CommandResult = Buffer | string | bigint | number | boolean | null | CommandResult[];

function resultOf({ kind, text, integer, elements }: CommandValue): CommandResult {
  switch (kind) {
    case Kind.STRING: return text;
    case Kind.STATUS: return text.toString();
    case Kind.ERROR: throw new CommandError("FAILED_PRECONDITION", text.toString());
    case Kind.INTEGER: return integer;
    case Kind.BOOLEAN: return integer !== 0n;
    case Kind.NUMBER: return Number(text.toString().replace("inf", "Infinity"));
    case Kind.ARRAY: case Kind.MAP: return elements.map(resultOf);
    default: return null;
  }
}

/** Returns the bytes that a word takes in a request: a tag, its length with 7 bits to a byte, and the word itself. */
const encodedSize = ({ length }: Buffer): number => 1 + Math.ceil((32 - Math.clz32(length | 1)) / 7) + length;

/** Checks and copies a command, and returns its work. */
export function commandWork(command: readonly Word[]): Work<CommandResult> {
  const words = checks.list(command, "the command").map((word) => checks.bytes(
    typeof word === "number" || typeof word === "bigint" ? String(word) : word, "word of a command", 0, Infinity));
  if (words.length === 0) throw invalid("the command is empty: give its name and its arguments");
  const bytes = words.reduce((sum, word) => sum + encodedSize(word), OTHER_FIELDS_BYTES_MAX);
  if (bytes > REQUEST_BYTES_MAX) {
    throw invalid(`the command is too large: it has ${bytes} bytes, and a node takes 10 MiB; send it in parts`);
  }
  return bound(execute, words, bytes);
}

/**
 * Tells the node to end the wait of a command, until `answered` is aborted. The first pause spares most commands that
 * don't block the order. The order is repeated, because it may overtake the command.
 */
async function endWait(link: Link, order: Partial<ExecuteRequest>, answered: AbortSignal): Promise<void> {
  for (;;) {
    await sleep(END_WAIT_INTERVAL_MS, answered);
    if (answered.aborted) return;
    await link.singles.tell(EXECUTE, order, answered);
  }
}

/** Makes one attempt. If the client closes meanwhile, it tells the node to end the command's wait, if there is one. */
async function ask({ cluster, signal }: Scope, attempts: Attempts, link: Link, request: Partial<ExecuteRequest>,
  bytes: number): Promise<ExecuteReply | Failure> {
  const { promise: sent, resolve: onSent }: PromiseWithResolvers<void> = Promise.withResolvers();
  const until = attempts.deadline, waitId = randomBits();
  const limits = { until, attempts, bytes, signals: [signal], onSent };
  const asked = link.singles.ask(EXECUTE, { ...request, waitId }, limits);
  const answer = await within(asked, Infinity, cluster.life.closing);
  if (answer) return answer;
  const answered = new AbortController();
  void sent.then(() => endWait(link, { bucket: request.bucket, waitId, endsWait: true }, answered.signal));
  return asked.finally(() => { answered.abort(); });
}

/**
 * Makes an attempt, and a second one if the client replaces the connection for its silence. Only a read succeeds there.
 * So the first attempt stays open, since a node that has merely stalled still tells the outcome of a write.
 */
async function askAcrossSilence(scope: Scope, attempts: Attempts, link: Link, request: Partial<ExecuteRequest>,
  bytes: number): Promise<ExecuteReply | Failure> {
  const first = ask(scope, attempts, link, request, bytes), answer = await within(first, Infinity, link.silenced);
  const next = answer ? undefined : scope.cluster.choose([], attempts.tried);
  if (!next) return first;
  const over = new AbortController();
  const second = ask({ ...scope, signal: over.signal }, attempts, next, { ...request, retry: true }, bytes)
    .then((reply) => reply instanceof Failure || reply.code ? first : reply);
  return Promise.race([first, second]).finally(() => { over.abort(); });
}

async function execute(scope: Scope, words: Buffer[], bytes: number): Promise<CommandResult> {
  refuseSites(scope, "a Redis command");
  const { cluster, bucket } = scope, attempts = new Attempts(scope, now() + scope.timeoutMs);
  let lost: Failure | undefined;
  for (;;) {
    attempts.throwIfEnded();
    // Most commands name their key first. A wrong guess only makes the node forward the command.
    const link = cluster.choose(cluster.ring.owners(commandBucket(scope), words[1] ?? EMPTY), attempts.tried);
    const time = attempts.deadline - now();
    if (!link) {
      await attempts.retry(cluster.whyNone());
      continue;
    }
    const request = { bucket, commands: [{ words }], retry: lost !== undefined };
    const reply = await askAcrossSilence(scope, attempts, link, request, bytes);
    if (reply instanceof Failure) {
      if (reply.cause === "silent") link.health.noteSilence(time);
      if (reply.mayHaveRun) [lost, attempts.doubt] = [reply, reply.message];
      await attempts.retry(reply, link);
      continue;
    }
    link.health.noteServed();
    cluster.noteVersion(link, reply.stateVersion);
    const code = codeOf(reply.code), [result] = reply.results;
    if (code === "OK" && result) return resultOf(result);
    if (code === "OK") {
      throw new OutcomeUnknownError("INTERNAL", `${link.address} has answered without a result: read the key`);
    }
    if (reply.outcome !== Outcome.NOT_APPLIED) throw new OutcomeUnknownError(code, reply.message);
    if (code === "ABORTED" && lost) throw attempts.error(lost);
    await attempts.retry(refused(cluster.codeOfRefusal(code, reply.stateVersion), reply.message), link);
  }
}
