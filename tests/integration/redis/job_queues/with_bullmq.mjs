// Arguments: `work PORT`, `stand-by PORT`, `feed PORT`, `fill PORT JOBS`, or `add PORT JOBS`.
import assert from "node:assert/strict";
import { appendFileSync, existsSync } from "node:fs";
import { setTimeout } from "node:timers/promises";

import { Queue, QueueEvents, Worker } from "bullmq";

const [role, port, count] = process.argv.slice(2);
const connection = { host: "127.0.0.1", port: Number(port) };

async function double({ data }) {
  appendFileSync("ran", `${data.number}\n`);
  return 2 * data.number;
}

if (role === "work") {
  new Worker("jobs", double, { connection, concurrency: 4 }).on("error", (error) => {
    console.error(error);
    // An outage breaks connections, and may outlast the lock of a job, which BullMQ then runs again.
    if (!/ECONN|EPIPE|Connection is closed|lock for job/.test(error.message)) process.exit(1);
  });
} else if (role === "stand-by") {
  // A site that is not the home refuses the worker, which tries again until the home moves.
  new Worker("jobs", double, { connection, concurrency: 4, runRetryDelay: 1000 }).on("error", console.error);
} else if (role === "fill") {
  const queue = new Queue("jobs", { connection });
  await queue.addBulk(Array.from({ length: Number(count) }, (_, number) => ({ name: "double", data: { number } })));
  await queue.close();
} else if (role === "feed") {
  const queue = new Queue("jobs", { connection }).on("error", console.error);
  for (let number = 0; !existsSync("enough"); number++) {
    await setTimeout(50);
    await queue.add("double", { number }).then(() => appendFileSync("acknowledged", `${number}\n`), console.error);
  }
  await queue.close();
} else {
  const queue = new Queue("jobs", { connection });
  const events = new QueueEvents("jobs", { connection });
  await events.waitUntilReady();
  const jobs = [];
  for (let number = 0; number < Number(count); number++) {
    jobs.push(await queue.add("double", { number }, [{}, {}, { delay: 20 }, { priority: 3 }][number % 4]));
  }
  for (const [number, job] of jobs.entries()) assert.equal(await job.waitUntilFinished(events, 60000), 2 * number);
  assert.deepEqual(await queue.getJobCounts("completed", "failed"), { completed: jobs.length, failed: 0 });
  assert.equal((await queue.getWorkers()).length, 2);
  await Promise.all([queue.close(), events.close()]);
}
