/** Loads the module of `plexo bridge --routes`. */
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { UsageError } from "plexo";
import { because } from "../../../../util/text/failure-reason.ts";

/** The transport checks the routes themselves. @throws {UsageError} */
export async function loadRoutes(file: string): Promise<readonly unknown[]> {
  let module: { readonly default?: unknown };
  try {
    module = (await import(pathToFileURL(resolve(file)).href)) as typeof module;
  } catch (cause) {
    const hint = /\.[cm]?ts$/.test(file)
      ? " (compile it to JavaScript, or use Node 22.18 or later)"
      : "";
    throw new UsageError(because(`the routes in ${file} cannot be loaded${hint}`, cause), {
      cause,
    });
  }
  if (Array.isArray(module.default)) return module.default as readonly unknown[];
  throw new UsageError(`${file} has no routes; write: export default [routeIn(…), routeOut(…)]`, {
    details: { file },
  });
}
