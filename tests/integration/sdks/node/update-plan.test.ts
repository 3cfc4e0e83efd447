// An update whose write has met a concurrent one, step by step. This seldom happens on real nodes.
import assert from "node:assert/strict";
import { test } from "node:test";
import { ConditionFailedError, type HengeError, KEEP, NotAppliedError, OutcomeUnknownError, type Receipt,
  type Resolver } from "henge-client";
import type * as Messages from "./node_modules/henge-client/dist/messages.js";
import type * as Update from "./node_modules/henge-client/dist/update.js";

const inner = (name: string): Promise<unknown> => import(new URL(name, import.meta.resolve("henge-client")).href);
const { Facts, Reply } = await inner("messages.js") as typeof Messages;
const { UpdatePlan } = await inner("update.js") as typeof Update;
const OP = { opIdHigh: { low: 1, high: 0 }, opIdLow: { low: 2, high: 0 } };
const LATE = new NotAppliedError("UNAVAILABLE", "late");

const read = (values: string[], own: number): Messages.Reply =>
  ({ ...Reply.empty(), values: values.map((value) => Buffer.from(value)), context: Buffer.from(values.join("|")),
    own });
const receipt = (leased = false): Receipt =>
  ({ context: Buffer.from("mine"), siblings: 2, version: 0n, facts: { ...Facts.empty(), leased }, written: true });

/** Returns a plan that has written "a+" at time 0, and a function `step` that tells what it does after a read. */
async function afterWrite(result: Receipt | HengeError = receipt(), resolver?: Resolver, strict = false) {
  const plan = new UpdatePlan(({ values }) => `${values[0].toString()}+`, resolver, undefined, strict, strict);
  const write = await plan.onRead(read(["a"], 0), 0);
  assert(write && "op" in write);
  assert.deepEqual([plan.onWritten(write, OP, result, true, 0), plan.sought], [undefined, OP]);
  const step = async (values: string[], own: number, at = 0): Promise<string> => {
    const next = await plan.onRead(read(values, own), at);
    return !next ? "read again" : "op" in next ? `write ${String(next.value)}` : `end with ${next.context.toString()}`;
  };
  return { plan, step };
}

test("a resolver merges without making the change again", async () => {
  const { plan, step } = await afterWrite(receipt(), (values) => values.join());
  assert.equal(await step(["ab", "a+"], 2), "write ab,a+");
  assert(plan.onError(LATE).written);
});

test("the older version is taken back at once, and the newer one after a wait", async () => {
  assert.equal(await (await afterWrite()).step(["ab", "a+"], 2), "write ab+");
  const { step } = await afterWrite();
  assert.equal(await step(["a+", "ab"], 1, 200), "read again");
  assert.equal(await step(["a+", "ab"], 1, 300), "write ab+");
});

test("under a lease the newer version stays", async () => {
  const { step } = await afterWrite(receipt(), undefined, true);
  assert.equal(await step(["a+", "ab"], 1, 500), "read again");
  assert.equal(await step(["a+", "ab"], 1, 1600), "write a+");
});

test("in a sloppy bucket a lease drops no other version", async () => {
  assert.equal(await (await afterWrite(receipt(true))).step(["a+", "ab"], 1), "end with mine");
  await assert.rejects((await afterWrite(receipt(true))).step(["abc"], 0, 100), OutcomeUnknownError);
});

test("a replaced version counts unless that took long", async () => {
  assert.equal(await (await afterWrite()).step(["a+b"], 0, 500), "end with mine");
  await assert.rejects((await afterWrite()).step(["abc"], 0, 1500), OutcomeUnknownError);
  await assert.rejects((await afterWrite()).step(["ab", "a+", "ac"], 2), OutcomeUnknownError);
});

test("a refused retry may come to light", async () => {
  const refusal = new ConditionFailedError("changed"), { plan } = await afterWrite(refusal);
  assert.throws(() => plan.onError(LATE), OutcomeUnknownError);
  assert.equal(await (await afterWrite(refusal)).step(["a+"], 1), "end with a+");
});

test("a write in doubt comes to light, is superseded, or leaves the outcome unknown", async () => {
  const doubt = new OutcomeUnknownError("ABORTED", "changed"), write = { op: 0, context: Buffer.from("a") };
  const other = { ...OP, opIdLow: { low: 3, high: 0 } };
  const inDoubt = () => {
    const plan = new UpdatePlan(() => KEEP, undefined, undefined, false, true);
    assert.equal(plan.onWritten(write, OP, doubt, true, 0, true), undefined);
    return plan;
  };
  const surfaced = await inDoubt().onRead(read(["a+"], 1), 0);
  assert(surfaced && "written" in surfaced && surfaced.written);
  await assert.rejects(inDoubt().onRead(read(["b"], 0), 0), OutcomeUnknownError);
  const plan = inDoubt();
  assert.equal(plan.onWritten(write, other, new ConditionFailedError("changed"), true, 0), undefined);
  assert.deepEqual([plan.sought, plan.superseded], [OP, OP]);
  assert.throws(() => plan.onWritten(write, other, doubt, true, 0, true), OutcomeUnknownError);
});
