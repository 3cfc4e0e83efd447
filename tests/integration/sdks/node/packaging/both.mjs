// An ES module with a library that is CommonJS. Both must get the same classes.
import assert from "node:assert/strict";
import { stdout } from "node:process";
import * as imported from "henge-client";
import exercise from "./exercise.cjs";
import required from "./library.cjs";

assert(Object.keys(required).includes("connect"));
for (const name of Object.keys(required)) assert.equal(imported[name], required[name], name);
exercise({ ...required, connect: imported.connect }).then((result) => stdout.write(result));
