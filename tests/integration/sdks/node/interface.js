// Prints a line for each thing that the SDK's declarations let a program do, as the TypeScript compiler sees them.
// It runs in the directory of the built SDK. A further optional field or parameter only adds lines.
import { stdout } from "node:process";
import ts from "typescript";

const program = ts.createProgram(["dist/index.d.ts"], { strict: true, skipLibCheck: true, types: ["node"],
  target: ts.ScriptTarget.ES2025, lib: ["lib.es2025.d.ts"], module: ts.ModuleKind.NodeNext });
const checker = program.getTypeChecker();
const resolved = (symbol) => symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol;
const exported = checker.getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile("dist/index.d.ts")));
const names = new Map(exported.map((symbol) => [resolved(symbol), symbol.name]));

// The type arguments of these differ between versions of TypeScript.
const BYTES = ["Buffer", "Uint8Array"];
// The types that are being described. A type may contain itself, as the result of a command does.
const enclosing = new Set();

const print = (line) => stdout.write(`${line}\n`);
const isOurs = (symbol) => symbol?.declarations?.some((one) => !one.getSourceFile().fileName.includes("node_modules"));
const isOptional = (symbol) => (symbol.flags & ts.SymbolFlags.Optional) !== 0;
const modifiers = (symbol) => symbol.valueDeclaration ? ts.getCombinedModifierFlags(symbol.valueDeclaration) : 0;
const fieldsOf = (type) => checker.getPropertiesOfType(type).filter((field) => isOurs(field) &&
  !field.name.startsWith("#") && !(modifiers(field) & ts.ModifierFlags.NonPublicAccessibilityModifier));
const isReference = (type) => type.flags & ts.TypeFlags.Object && type.objectFlags & ts.ObjectFlags.Reference;
const isShape = (type) => !checker.isArrayLikeType(type) &&
  (fieldsOf(type).length > 0 || type.getCallSignatures().length > 0);

/** Returns a short name of a type, which stays the same if the type gains a field or its fields change places. */
function label(type) {
  if (type.isUnion()) return type.types.map(label).sort().join(" | ");
  if (names.has(type.symbol)) return names.get(type.symbol);
  if (checker.isTupleType(type)) return "tuple";
  if (isShape(type)) return type.getCallSignatures().length > 0 ? "function" : "object";
  return type.flags & ts.TypeFlags.Object && type.symbol ? type.symbol.name : checker.typeToString(type);
}

/** Describes a type at `path`. A value that the program gives may gain alternatives, but one that it gets may not. */
function describe(path, type, given) {
  if (!given) print(`${path}: ${label(type)}`);
  if (enclosing.has(type)) return;
  enclosing.add(type);
  for (const one of type.isUnion() ? type.types : [type]) {
    if (one.flags & ts.TypeFlags.Undefined) continue;
    if (given) print(`${path} takes ${isShape(one) && !one.isClass() ? "a shape" : label(one)}`);
    if (names.has(one.symbol) && (!given || one.isClass())) continue;
    if (isShape(one)) describeShape(path, one, given);
    else if (isReference(one) && !BYTES.includes(label(one))) {
      checker.getTypeArguments(one).forEach((inner, place) => describe(`${path} ${label(one)}<${place}>`, inner, given));
    }
  }
  enclosing.delete(type);
}

function describeShape(path, type, given) {
  const fields = fieldsOf(type);
  if (given && fields.length > 0) {
    print(`${path} needs only {${fields.filter((field) => !isOptional(field)).map((field) => field.name).sort()}}`);
  }
  for (const field of fields) describe(`${path}.${checker.symbolToString(field)}`, checker.getTypeOfSymbol(field), given);
  for (const signature of type.getCallSignatures()) describeCall(path, signature, given);
}

function describeCall(path, signature, given) {
  const declared = signature.parameters.map((parameter) => parameter.valueDeclaration);
  const needed = declared.filter((one) => !one.dotDotDotToken && !checker.isOptionalParameter(one)).length;
  if (!given) {
    for (let count = needed; count <= declared.length; count++) print(`${path} can be called with ${count}`);
  }
  signature.parameters.forEach((parameter, place) =>
    describe(`${path}(${declared[place].dotDotDotToken ? "..." : ""}${place})`, checker.getTypeOfSymbol(parameter), !given));
  describe(`${path}()`, signature.getReturnType(), given);
}

function describeBases(name, type) {
  for (const base of checker.getBaseTypes(type)) {
    if (names.has(base.symbol) || !isOurs(base.symbol)) print(`${name} is a ${label(base)}`);
    if (base.isClass()) describeBases(name, base);
  }
}

for (const symbol of exported) {
  const target = resolved(symbol), { name } = symbol;
  if (target.flags & ts.SymbolFlags.Type) {
    const type = checker.getDeclaredTypeOfSymbol(target);
    print(`type ${name}`);
    if (type.isClass()) describeBases(name, type);
    // The lines of the functions say in which direction the values of a union go.
    if (type.isUnion()) describe(name, type, true);
    else describeShape(name, type, type.getCallSignatures().length > 0);
  }
  if (target.flags & ts.SymbolFlags.Value && !symbol.declarations.some(ts.isTypeOnlyImportOrExportDeclaration)) {
    const type = checker.getTypeOfSymbol(target);
    print(`value ${name}`);
    for (const signature of type.getConstructSignatures()) describeCall(`new ${name}`, signature, false);
    if (target.flags & ts.SymbolFlags.Class) describeShape(`static ${name}`, type, false);
    else describe(name, type, false);
  }
}
