/** Loads a user's module of message types, or a JSON file that stands for one. */
import { readFile } from "node:fs/promises";
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { type Neuron, type Question, UsageError } from "plexo";
import { reasonOf } from "../../util/text/failure-reason.ts";
import { encodingOf } from "../../util/text/file-text.ts";

/** Executes the module, and returns its exports. @throws {UsageError} (rejects) if that fails. */
export async function importTypes(path: string): Promise<object> {
  try {
    if (path.endsWith(".json")) return await (await import("./types-json.ts")).readTypes(path);
    return (await import(pathToFileURL(resolve(path)).href)) as object;
  } catch (cause) {
    const message = `cannot load ${path}: ${reasonOf(cause)}${await hintFor(path, cause)}`;
    throw new UsageError(message, { cause, details: { path } });
  }
}

async function hintFor(path: string, cause: unknown): Promise<string> {
  if (path.endsWith(".json")) return "";
  const { code } = (cause ?? {}) as NodeJS.ErrnoException;
  if (code === "ERR_UNKNOWN_FILE_EXTENSION") return "; build it first, or use Node 22.18 or later";
  const encoding = await readFile(path).then(encodingOf, () => "utf-8");
  return encoding === "utf-8" ? "" : "; Node cannot import UTF-16, so save the file as UTF-8";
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
