/**
 * Holds capnp-es for the files of this folder. The entry point chooses how the package is loaded, so
 * that these files need no module of Node.
 */
import type * as library from "capnp-es";

let load: () => typeof library;
let loaded: typeof library | undefined;

/** Must be called before `capnp`, which runs the loader until it has succeeded once. */
export function setCapnpLoader(loader: () => typeof library): void {
  load = loader;
}

/** @throws {UsageError} if the package is not installed. */
export function capnp(): typeof library {
  loaded ??= load();
  return loaded;
}
