/** Loads ajv in Node. */
import { type LoadModule, loadOptional } from "../optional-package.ts";

/**
 * @param load Loads a module; `require` by default.
 * @throws {UsageError} if the package is not installed.
 */
export function requireAjv(module: string, load?: LoadModule): unknown {
  return loadOptional({ name: "ajv", version: "8", neededBy: "jsonSchemaCodec" }, module, load);
}
