/** Loads capnp-es. It must be the same copy that the generated classes import. */
import { createRequire } from "node:module";
import type * as library from "capnp-es";
import { isBundled, loadUnbundled } from "../optional-package.ts";

const wanted = { name: "capnp-es", version: "~0.0.16", neededBy: "capnpCodec" };

let loaded: typeof library | undefined;

/** @throws {UsageError} if the package is not installed. */
export function capnp(): typeof library {
  try {
    loaded ??= (
      isBundled ? require("capnp-es") : createRequire(import.meta.url)("capnp-es")
    ) as typeof library;
  } catch (cause) {
    loaded = loadUnbundled(wanted, ["capnp-es"], cause) as typeof library;
  }
  return loaded;
}
