/** Loads capnp-es in Node. It must be the same copy that the generated classes import. */
import { createRequire } from "node:module";
import type * as library from "capnp-es";
import { isBundled, loadUnbundled } from "../optional-package.ts";

const wanted = { name: "capnp-es", version: "~0.0.16", neededBy: "capnpCodec" };

/** @throws {UsageError} if the package is not installed. */
export function requireCapnp(): typeof library {
  try {
    return (
      isBundled ? require("capnp-es") : createRequire(import.meta.url)("capnp-es")
    ) as typeof library;
  } catch (cause) {
    return loadUnbundled(wanted, ["capnp-es"], cause) as typeof library;
  }
}
