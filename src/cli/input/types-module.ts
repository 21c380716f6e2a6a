/** Loads a user's module of message types, or a JSON file that stands for one. */
import { type Neuron, type Question, UsageError } from "plexo";
import { reasonOf } from "../../util/text/failure-reason.ts";
import { importFile } from "./import-file.ts";

/** Executes the module, and returns its exports. @throws {UsageError} (rejects) if that fails. */
export async function importTypes(path: string): Promise<object> {
  try {
    if (/\.json$/i.test(path)) return await (await import("./types-json.ts")).readTypes(path);
    return await importFile(path);
  } catch (cause) {
    throw new UsageError(`cannot load ${path}: ${reasonOf(cause)}`, { cause, details: { path } });
  }
}

/** The neurons and questions that modules export. @throws {UsageError} (rejects) if one has none. */
export async function typesIn(paths: readonly string[] = []): Promise<(Neuron | Question)[]> {
  const all: (Neuron | Question)[] = [];
  for (const path of paths) {
    const found = Object.values(await importTypes(path)).flatMap((each) => typesOf(each));
    if (found.length === 0) throw new UsageError(`${path} exports no neurons or questions`);
    all.push(...found);
  }
  return all;
}

/** Also looks into objects and arrays that group types. */
function typesOf(exported: unknown, depth = 0): (Neuron | Question)[] {
  if (isNeuron(exported) || isQuestion(exported)) return [exported];
  const isGroup =
    depth < 3 &&
    typeof exported === "object" &&
    exported !== null &&
    (Array.isArray(exported) ||
      [Object.prototype, null].includes(Reflect.getPrototypeOf(exported)));
  return isGroup ? Object.values(exported).flatMap((each) => typesOf(each, depth + 1)) : [];
}

function isQuestion(value: unknown): value is Question {
  const { asked, answered } = (value ?? {}) as Partial<Question>;
  return isNeuron(asked) && isNeuron(answered);
}

/** Checks the shape, because the module may have its own copy of plexo. */
export function isNeuron(value: unknown): value is Neuron {
  const { name, codec } = (value ?? {}) as Partial<Neuron>;
  return typeof name === "string" && typeof codec?.encode === "function";
}
