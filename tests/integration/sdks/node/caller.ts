// Makes calls for sdk_test.py. ../README.md has its protocol.
import { createInterface } from "node:readline";
import { setImmediate, setTimeout } from "node:timers/promises";
import { type CallOptions, type Client, connect, HengeError, KEEP, NotAppliedError, OutcomeUnknownError,
  type Receipt } from "henge-client";

const BENCH_CALLS = 64, BENCH_KEYS = 10_000, BENCH_BYTES = 256, POLL_MS = 10, HOUR_MS = 3_600_000;
// The handles that belong to this program and not to the SDK: the standard streams, and its wait for the SDK's handles
// to end.
const OWN_RESOURCES = /^(PipeWrap|TTYWrap|Immediate)$/;

const union = (lists: (Buffer | string)[]): string =>
  [...new Set(lists.flatMap((list) => list.toString().split(",")))].join(",");

function write(client: Client, name: string, [key, value, hex]: string[], options: CallOptions): Promise<Receipt> {
  const context = Buffer.from(hex, "hex");
  switch (name) {
    case "write": return client.put(key, value, options);
    case "write-over": return client.put(key, value, { ...options, context });
    case "write-if": return client.putIf(key, value, { context }, options);
    case "delete-over": return client.delete(key, { ...options, context });
    default: return client.touch(key, { ...options, ttlMs: HOUR_MS });
  }
}

async function call(client: Client, name: string, key: string, options: CallOptions): Promise<unknown> {
  switch (name) {
    case "get": return client.get(key, options);
    case "put": return client.put(key, "2", options);
    case "blind-put": return client.put(key, "2", { ...options, blind: true });
    case "delete": return client.delete(key, options);
    case "increment": return client.increment(key, 1, options);
    case "put-if-absent": return client.putIf(key, "2", { version: 0n }, options);
    case "put-if-unchanged":
      return client.putIf(key, "2", { context: (await client.get(key, options)).context }, options);
    case "append": return client.update(key, ({ text = "" }) => `${text}+`, options);
    case "append-to-1": return client.update(key, ({ text }) => text === "1" ? "1+" : KEEP, options);
    case "write": case "write-over": case "write-if": case "delete-over": case "touch":
      return lastReceipt = await write(client, name, `${key}==`.split("="), options);
    case "put-twice": {
      const { context } = await client.put(key, "2", { ...options, blind: true });
      return client.put(key, "3", { ...options, context });
    }
    case "add": {
      const [cart, item] = key.split("=");
      return client.update(cart, ({ values }) => union([...values, item]), { ...options, resolver: union });
    }
    default: return client.execute([name, key], options);
  }
}

async function bench(client: Client, puts: boolean, prefix: string, ms: number): Promise<number> {
  const keys = Array.from({ length: BENCH_KEYS }, (_, i) => Buffer.from(`${prefix}${i}`));
  const value = Buffer.alloc(BENCH_BYTES, "v"), end = performance.now() + ms;
  let begun = 0, succeeded = 0;
  await Promise.all(Array.from({ length: BENCH_CALLS }, async () => {
    while (performance.now() < end) {
      const key = keys[begun++ % BENCH_KEYS];
      try {
        await (puts ? client.put(key, value) : client.get(key));
        succeeded++;
      } catch (error) {
        if (!(error instanceof HengeError)) throw error;
        lastError = error.message;
      }
    }
  }));
  return succeeded;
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

async function answer(client: Client, line: string): Promise<string | number> {
  const [name, bucket, key, time] = line.split(" "), timeoutMs = Number(time);
  try {
    if (name === "message") return lastError.replaceAll("\n", " ");
    if (name === "context") return lastReceipt?.context.toString("hex") ?? "";
    if (name === "close") return await close(client, timeoutMs);
    if (name.startsWith("bench-")) return await bench(client.bucket(bucket), name === "bench-put", key, timeoutMs);
    await call(client, name, key, { bucket, timeoutMs });
    return "ok";
  } catch (error) {
    if (!(error instanceof NotAppliedError || error instanceof OutcomeUnknownError)) throw error;
    lastError = error.message;
    return `${error instanceof NotAppliedError ? "not-applied" : "unknown"} ${error.code}`;
  }
}

const [endpoints, ...words] = process.argv.slice(2);
const settings = new Map(words.map((word) => [word.slice(0, word.indexOf("=")), word.slice(word.indexOf("=") + 1)]));
const caFile = settings.get("ca");
let lastError = "", lastReceipt: Receipt | undefined, client: Client | undefined;
for await (const line of createInterface({ input: process.stdin })) {
  if (client) {
    console.log(String(await answer(client, line)));
    continue;
  }
  try {
    client = await connect(endpoints, { failoverTimeoutMs: Number(line), token: settings.get("token"),
      tls: caFile === undefined ? undefined : { caFile }, endpointsOnly: settings.has("endpoints_only") });
    console.log("OK");
  } catch (error) {
    if (!(error instanceof HengeError)) throw error;
    console.log(error.code, error.message);
    break;
  }
}
await client?.close();
