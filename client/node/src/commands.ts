// One Redis command, through Kv.Execute. The client doesn't know which commands write. So after an unanswered attempt
// it marks the next attempt as a retry. A node runs a retry only if the command is a read.
import * as checks from "./checks.js";
import { codeOf, CommandError, invalid, OutcomeUnknownError } from "./errors.js";
import { type CommandValue, ExecuteReply, ExecuteRequest, Kind, Outcome } from "./messages.js";
import { Attempts, budgetUs, Failure, refused } from "./retry.js";
import type { Scope } from "./scope.js";
import { now } from "./time.js";
import { EMPTY } from "./wire.js";

const COMMAND_BYTES_MAX = (8 << 20) - 1024;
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

export async function execute(scope: Scope, command: readonly Word[]): Promise<CommandResult> {
  const words = checks.list(command, "the command").map((word) =>
    checks.bytes(typeof word === "number" || typeof word === "bigint" ? String(word) : word, "word of a command"));
  if (words.length === 0) throw invalid("the command is empty: give its name and its arguments");
  if (words.reduce((sum, word) => sum + word.length, 0) > COMMAND_BYTES_MAX) {
    throw invalid("the command is too large: send less than 8 MiB");
  }
  const { cluster, bucket } = scope, attempts = new Attempts(scope, now() + scope.timeoutMs);
  const routedBucket = bucket || (cluster.ring.reply.buckets.find((one) => one.redisDb === 0)?.name ?? "");
  let lost: Failure | undefined;
  for (;;) {
    attempts.throwIfEnded();
    // Most commands name their key first. A wrong guess only makes the node forward the command.
    const link = cluster.choose(cluster.ring.owners(routedBucket, words[1] ?? EMPTY), attempts.tried);
    const time = attempts.deadline - now();
    if (!link) {
      await attempts.retry(cluster.whyNone());
      continue;
    }
    const request =
      { bucket, commands: [{ words }], retry: lost !== undefined, budgetUs: budgetUs(time, link.health.roundTrip) };
    const reply = await link.ask(EXECUTE, request, time, scope.signal);
    if (reply instanceof Failure) {
      if (reply.cause === "silent") link.health.noteSilence(time);
      if (reply.mayHaveRun) [lost, attempts.doubt] = [reply, reply.message];
      await attempts.retry(reply);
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
    await attempts.retry(refused(cluster.codeOfRefusal(code, reply.stateVersion), reply.message));
  }
}
