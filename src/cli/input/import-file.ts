/** Imports a user's module, such as that of `--types` or `--routes`. */
import { readFile } from "node:fs/promises";
import { extname, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { reasonOf } from "../../util/text/failure-reason.ts";
import { decodeFileText } from "../../util/text/file-text.ts";

/** Executes the module, and returns its exports. @throws {Error} (rejects) */
export async function importFile(path: string): Promise<Readonly<Record<string, unknown>>> {
  // Node would replace invalid bytes silently, as in the unit °C.
  decodeFileText(await readFile(path));
  try {
    // "as": a module's exports have names.
    return (await import(pathToFileURL(resolve(path)).href)) as Record<string, unknown>;
  } catch (cause) {
    const { code } = (cause ?? {}) as NodeJS.ErrnoException;
    if (code !== "ERR_UNKNOWN_FILE_EXTENSION") throw cause;
    const remedy = /[A-Z]/.test(extname(path))
      ? "Node needs the extension in lower case, so rename the file"
      : "build it first, or use Node 22.18 or later";
    throw new Error(`${reasonOf(cause)}; ${remedy}`, { cause });
  }
}
