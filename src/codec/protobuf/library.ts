/**
 * Holds `@bufbuild/protobuf` for the files of this folder. The entry point chooses how the package is
 * loaded, so that these files need no module of Node.
 */
import type * as core from "@bufbuild/protobuf";
import type * as commonTypes from "@bufbuild/protobuf/wkt";

export type Library = typeof core & typeof commonTypes;

let load: () => Library;
let loaded: Library | undefined;

/** Must be called before `protobuf`, which runs the loader until it has succeeded once. */
export function setProtobufLoader(loader: () => Library): void {
  load = loader;
}

/** @throws {UsageError} if the package is not installed. */
export function protobuf(): Library {
  loaded ??= load();
  return loaded;
}
