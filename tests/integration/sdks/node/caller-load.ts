// The lines of the caller's protocol that make many calls at once.
import { setTimeout } from "node:timers/promises";
import { type Client, HengeError } from "henge-client";

const BENCH_CALLS = 64, BENCH_KEYS = 10_000, BENCH_BYTES = 256, POLL_MS = 5;

/** Calls in the background, and how they have ended. */
export class Background {
  #ends: Record<string, number> = {};
  #open = 0;

  /** Begins `count` calls, at the rate `perSecond`, or with 0 all at once. `call` returns the line of its end. */
  async begin(count: number, perSecond: number, call: (number: number) => Promise<string>): Promise<void> {
    const begun = performance.now();
    this.#open += count;
    for (let number = 0; number < count; number++) {
      const early = perSecond ? begun + 1000 * number / perSecond - performance.now() : 0;
      if (early > 0) await setTimeout(early);
      void call(number).then((end) => {
        this.#open--;
        this.#ends[end] = (this.#ends[end] ?? 0) + 1;
      });
    }
  }

  async tally(timeoutMs: number): Promise<Record<string, number>> {
    for (const end = performance.now() + timeoutMs; this.#open > 0 && performance.now() < end;) {
      await setTimeout(POLL_MS);
    }
    const ends = this.#ends;
    this.#ends = {};
    return { ...ends, open: this.#open };
  }
}

export async function bench(client: Client, puts: boolean, prefix: string, ms: number,
  onError: (error: HengeError) => void): Promise<number> {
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
        onError(error);
      }
    }
  }));
  return succeeded;
}
