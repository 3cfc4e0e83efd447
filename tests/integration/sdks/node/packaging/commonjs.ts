// A program that TypeScript compiles with "module": "commonjs".
import { connect, json, NotAppliedError } from "henge-client";

async function main(): Promise<void> {
  const client = await connect(process.env.HENGE_ENDPOINTS ?? "");
  const words = client.typed(json<string[]>());
  await words.put("words", ["ok"]);
  const error: unknown = await client.get("").catch((reason: unknown) => reason);
  if (error instanceof NotAppliedError) process.stdout.write((await words.get("words")).value?.[0] ?? "");
  await client.close();
}

void main();
