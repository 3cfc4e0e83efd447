// Makes calls for sdk_test.py. ../README.md has its protocol.
import { readFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { createInterface } from "node:readline";
import { setImmediate, setTimeout } from "node:timers/promises";
import { BatchError, type Client, type ClientOptions, CommandError, connect, createClient, HengeError, type Hook,
  type Logger, OutcomeUnknownError } from "henge-client";
import { call, last } from "./caller-calls.js";
import { Background, bench } from "./caller-load.js";
import { resultOfFailure } from "./caller-transactions.js";

const POLL_MS = 10, HOOKED_MAX = 1000;
// The handles that belong to this program and not to the SDK: the standard streams, and its wait for the SDK's handles
// to end.
const OWN_RESOURCES = /^(PipeWrap|TTYWrap|Immediate)$/;

const [endpoints, ...words] = process.argv.slice(2);
const settings = new Map(words.map((word) => [word.slice(0, word.indexOf("=")), word.slice(word.indexOf("=") + 1)]));
const background = new Background(), hooked: string[] = [], logged: string[] = [];
let lastError = "", lastResult: unknown;

const logger: Logger = { info: (line) => logged.push(`info ${line}`), warn: (line) => logged.push(`warning ${line}`) };

const hook: Hook = (info, next) => {
  if (hooked.length >= HOOKED_MAX) return next();
  const note = (code: string): void => {
    if (hooked.length < HOOKED_MAX) hooked.push(`${info.operation} ${info.bucket} ${code}`);
  };
  return next().then(() => { note("OK"); }, (error: unknown) => { note((error as HengeError).code); });
};

function credentials(): ClientOptions {
  const [caFile, certFile, keyFile, token, tokenFile] =
    ["ca", "cert", "key", "token", "token_file"].map((name) => settings.get(name));
  if (!settings.has("in_memory")) return { token, tokenFile, tls: caFile ? { caFile, certFile, keyFile } : undefined };
  const [ca, cert, key] = [caFile, certFile, keyFile].map((file) => file && readFileSync(file, "utf8"));
  return { token, tokenProvider: tokenFile ? () => readFile(tokenFile, "utf8") : undefined,
    tlsPem: ca ? { ca, cert, key } : undefined };
}

function endingOf(error: unknown): string {
  if (!(error instanceof HengeError)) throw error;
  lastError = error.message;
  if (error instanceof CommandError) return "error";
  const first = error instanceof BatchError ? error.cause : error;
  return `${first instanceof OutcomeUnknownError ? "unknown" : "not-applied"} ${error.code}`;
}

async function close(client: Client, ms: number): Promise<string> {
  await client.close();
  for (const end = performance.now() + ms; ;) {
    await setTimeout(POLL_MS);
    await setImmediate(); // A timer counts as active until its callback is over.
    const left = process.getActiveResourcesInfo().filter((name) => !OWN_RESOURCES.test(name));
    if (left.length === 0) return "ok";
    if (performance.now() > end) return left.join(" ");
  }
}

function many(client: Client, bucket: string, word: string, timeoutMs: number): void {
  const [name, count, perSecond, ...rest] = word.split("/"), key = rest.join("/");
  void background.begin(Number(count), Number(perSecond), (number) =>
    call(client, name, bucket, key.replaceAll("#", String(number)), timeoutMs).then(() => "ok", endingOf));
}

async function answer(client: Client, line: string): Promise<string | number> {
  const [name, bucket, word, time] = line.split(" "), timeoutMs = Number(time);
  switch (name) {
    case "result": return JSON.stringify(lastResult ?? null);
    case "context": return last.receipt?.context.toString("hex") ?? "";
    case "message": return lastError.replaceAll("\n", " ");
    case "tally": return JSON.stringify(await background.tally(timeoutMs));
    case "hooked": return JSON.stringify(hooked.splice(0));
    case "logged": return JSON.stringify(logged.splice(0));
    case "close": return close(client, timeoutMs);
    case "bench-put": case "bench-get":
      return bench(client.bucket(bucket), name === "bench-put", word, timeoutMs, endingOf);
    case "many":
      many(client, bucket, word, timeoutMs);
      return "ok";
    default:
      lastResult = undefined;
      return call(client, name, bucket, word, timeoutMs).then((result) => {
        lastResult = result;
        return "ok";
      }, (error: unknown) => {
        lastResult = resultOfFailure(name, error);
        return endingOf(error);
      });
  }
}

let client: Client | undefined;
for await (const line of createInterface({ input: process.stdin })) {
  if (client) {
    console.log(String(await answer(client, line)));
    continue;
  }
  try {
    const options = { ...credentials(), failoverTimeoutMs: Number(line), endpointsOnly: settings.has("endpoints_only"),
      logger, hook };
    client = settings.has("lazy") ? createClient(endpoints, options) : await connect(endpoints, options);
    console.log("OK");
  } catch (error) {
    if (!(error instanceof HengeError)) throw error;
    console.log(error.code, error.message.replaceAll("\n", " "));
    break;
  }
}
await client?.close();
