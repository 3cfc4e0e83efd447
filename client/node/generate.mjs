// Writes src/messages.ts from the protos: the type, the encoder and the decoder of each message that the SDK uses.
// Unlike the classes of protobufjs, these have bigint where 64 bits matter, and need no eval.
import { writeFileSync } from "node:fs";
import { fileURLToPath, URL } from "node:url";
import protobuf from "protobufjs";

const USED = ["ClientFrame", "ServerFrame", "ScanPageRequest", "ScanPageReply", "RangeRequest", "RangeReply",
  "WatchOrders", "WatchFrame", "ExecuteRequest", "ExecuteReply", "RingRequest", "RingReply", "ChangeBucketRequest",
  "ChangeBucketReply"];
const path = (name) => fileURLToPath(new URL(name, import.meta.url));
const root = protobuf.loadSync(["client", "admin"].map((name) => path(`../../proto/henge/v1/${name}.proto`)));
root.resolveAll();
const types = new Set(USED.map((name) => root.lookupType(`henge.v1.${name}`)));
const enums = new Set();

/** Puts the name of the enclosing message before that of a nested type, since several of those have the same name. */
const nameOf = ({ name, parent }) => parent instanceof protobuf.Type ? parent.name + name : name;

/** Returns the TypeScript type of one value of a field, and the code that reads it from `r` and writes it to `w`. */
function shapeOf({ name, type, resolvedType: inner }) {
  if (inner instanceof protobuf.Type) {
    types.add(inner);
    return { ts: nameOf(inner), wire: 2, read: `${nameOf(inner)}.read(r, r.uint32() + r.pos)`,
      write: (v) => `${nameOf(inner)}.write(w.fork(), ${v}).ldelim()` };
  }
  if (inner) enums.add(inner);
  const scalar = inner ? "int32" : type;
  const plain = { ts: "number", empty: "0", wire: protobuf.types.basic[scalar], read: `r.${scalar}()`,
    write: (v) => `w.${scalar}(${v})` };
  if (scalar === "bool") return { ...plain, ts: "boolean", empty: "false" };
  if (scalar === "string") return { ...plain, ts: "string", empty: '""' };
  // Bytes are copied, or a value that the application keeps would keep its whole frame in memory.
  if (scalar === "bytes") return { ...plain, ts: "Buffer", empty: "EMPTY", read: "Buffer.from(r.bytes())" };
  if (scalar === "fixed64") {
    return { ...plain, ts: "Bits", empty: "undefined", read: "readFixed(r)", write: (v) => `w.fixed64(long(${v}))` };
  }
  if (scalar === "sint64" || (scalar === "uint64" && name === "version")) {
    return { ...plain, ts: "bigint", empty: "0n", read: `readBigInt(r, ${scalar === "sint64"})`,
      write: (v) => plain.write(`fromBigInt(${v})`) };
  }
  return scalar.endsWith("64") ? { ...plain, read: `readNumber(r, ${scalar === "int64"})` } : plain;
}

function linesOf(field) {
  const { ts, empty = "undefined", wire, read, write } = shapeOf(field);
  const at = `m.${field.name}`, tag = field.id * 8 + wire, put = (v) => `{ w.uint32(${tag}); ${write(v)}; }`;
  if (field.repeated) {
    const packed = wire === 2 ? "" : ` case ${field.id * 8 + 2}:
        for (const stop = r.uint32() + r.pos; r.pos < stop;) ${at}.push(${read}); break;`;
    return { type: `${ts}[]`, empty: "[]", read: `case ${tag}: ${at}.push(${read}); break;${packed}`,
      write: `for (const v of ${at} ?? []) ${put("v")}` };
  }
  const optional = field.options?.proto3_optional || empty === "undefined";
  const present = optional ? `${at} !== undefined` : ts === "Buffer" ? `${at}?.length` : at;
  return { type: optional ? `${ts} | undefined` : ts, empty: optional ? "undefined" : empty,
    read: `case ${tag}: ${at} = ${read}; break;`, write: `if (${present}) ${put(at)}` };
}

let text = `// Made by generate.mjs.
import type { Reader, Writer } from "protobufjs/minimal.js";
import { type Bits, EMPTY, fromBigInt, long, readBigInt, readFixed, readNumber } from "./wire.js";
`;
for (const type of types) {
  const name = nameOf(type), fields = type.fieldsArray.map((field) => ({ name: field.name, ...linesOf(field) }));
  text += `
export interface ${name} { ${fields.map((field) => `${field.name}: ${field.type};`).join(" ")} }
export const ${name} = {
  empty: (): ${name} => ({ ${fields.map((field) => `${field.name}: ${field.empty}`).join(", ")} }),
  write(w: Writer, m: Partial<${name}>): Writer {
    ${fields.map((field) => field.write).join("\n    ")}
    return w;
  },
  read(r: Reader, end: number): ${name} {
    const m = ${name}.empty();
    while (r.pos < end) {
      const tag = r.uint32();
      switch (tag) {
        ${fields.map((field) => field.read).join("\n        ")}
        default: r.skipType(tag & 7);
      }
    }
    return m;
  },
};
`;
}
for (const { name, values, parent } of enums) {
  const members = Object.entries(values).map(([member, number]) =>
    `${member.split("_").slice(name.match(/[A-Z]/g).length).join("_")}: ${number}`);
  text += `export const ${nameOf({ name, parent })} = { ${members.join(", ")} } as const;\n`;
}
writeFileSync(path("src/messages.ts"), text);
