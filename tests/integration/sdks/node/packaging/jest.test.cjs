// Jest runs this file and the SDK in a realm of their own, with its own loader of modules.
const { expect, test } = require("@jest/globals");
const henge = require("henge-client");
const exercise = require("./exercise.cjs");

test("the SDK works under Jest", async () => {
  await expect(exercise(henge)).resolves.toBe("ok");
  await expect(henge.connect("")).rejects.toThrow(henge.NotAppliedError);
}, 60_000);
