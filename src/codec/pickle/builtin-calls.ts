/**
 * Emulates the Python functions that pickles of protocols 0 to 3 call for plain data: bytes, sets
 * and nested classes. Source: the output of CPython 3.11.
 */
import type { Budget } from "./expansion-budget.ts";
import { Dict, Global, Instance, PythonSet } from "./python-values.ts";

/** Returns the result for these parameters; undefined if a valid pickle would not have them. */
export type Call = (parameters: readonly unknown[], budget: Budget) => unknown;

export const callsOfData: ReadonlyMap<string, Call> = new Map<string, Call>([
  ["_codecs:encode", ([text, encoding], budget) => encodeLatin1(text, encoding, budget)],
  ["builtins:bytes", (parameters) => (parameters.length === 0 ? new Uint8Array(0) : undefined)],
  [
    "builtins:bytearray",
    ([bytes = new Uint8Array(0), encoding], budget) =>
      bytes instanceof Uint8Array ? bytes : encodeLatin1(bytes, encoding, budget),
  ],
  ["builtins:set", ([members]) => setOf(members)],
  ["builtins:frozenset", ([members]) => setOf(members)],
  [
    "builtins:getattr",
    ([owner, name]) =>
      owner instanceof Global && typeof name === "string"
        ? new Global(`${owner.name}.${name}`)
        : undefined,
  ],
  ["builtins:object.__setattr__", (parameters) => setAttribute(parameters)],
  // Only appears as the second parameter of `_reconstructor`.
  ["builtins:object", () => undefined],
  [
    "copyreg:_reconstructor",
    ([type, base, state]) =>
      type instanceof Global &&
      base instanceof Global &&
      base.name === "builtins:object" &&
      state === null
        ? new Instance(type.name, [])
        : undefined,
  ],
]);

/** Up to protocol 2 Python 3 writes the names that modules had in Python 2. */
export function moduleOfPython3(module: string): string {
  if (module === "__builtin__") return "builtins";
  return module === "copy_reg" ? "copyreg" : module;
}

function setOf(members: unknown): PythonSet | undefined {
  return Array.isArray(members) ? new PythonSet(members) : undefined;
}

/** How `writer.ts` sets the attributes of a class with `__slots__`. Returns None. */
function setAttribute([instance, name, value]: readonly unknown[]): null | undefined {
  if (!(instance instanceof Instance) || typeof name !== "string") return undefined;
  instance.state ??= new Dict();
  if (!(instance.state instanceof Dict)) return undefined;
  instance.state.items.push(name, value);
  return null;
}

function encodeLatin1(text: unknown, encoding: unknown, budget: Budget): Uint8Array | undefined {
  if (typeof text !== "string" || (encoding !== "latin1" && encoding !== "latin-1"))
    return undefined;
  budget.spend(text.length);
  const bytes = new Uint8Array(text.length);
  for (let index = 0; index < text.length; index += 1) {
    const unit = text.charCodeAt(index);
    if (unit > 0xff) return undefined;
    bytes[index] = unit;
  }
  return bytes;
}
