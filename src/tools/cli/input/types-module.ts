/** Loads a user's module of message types. */
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { type Neuron, UsageError } from "plexo";
import { reasonOf } from "../../../util/text/failure-reason.ts";

/** Executes the module, and returns its exports. @throws {UsageError} (rejects) if that fails. */
export async function importTypes(path: string): Promise<object> {
  try {
    return (await import(pathToFileURL(resolve(path)).href)) as object;
  } catch (cause) {
    const { code } = (cause ?? {}) as NodeJS.ErrnoException;
    const hint =
      code === "ERR_UNKNOWN_FILE_EXTENSION" ? "; build it first, or use Node 22.18 or later" : "";
    const message = `cannot load ${path}: ${reasonOf(cause)}${hint}`;
    throw new UsageError(message, { cause, details: { path } });
  }
}

/** Checks the shape, because the module may have its own copy of plexo. */
export function isNeuron(value: unknown): value is Neuron {
  const { name, codec } = (value ?? {}) as Partial<Neuron>;
  return typeof name === "string" && typeof codec?.encode === "function";
}
