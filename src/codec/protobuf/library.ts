/** Loads `@bufbuild/protobuf` when the first codec is created. */
import { createRequire } from "node:module";
import type * as core from "@bufbuild/protobuf";
import type * as commonTypes from "@bufbuild/protobuf/wkt";
import { isBundled, loadUnbundled } from "../optional-package.ts";

type Library = typeof core & typeof commonTypes;

const wanted = { name: "@bufbuild/protobuf", version: "2", neededBy: "protobufCodec" };
let loaded: Library | undefined;

/** @throws {UsageError} if the package is not installed. */
export function protobuf(): Library {
  loaded ??= load();
  return loaded;
}

function load(): Library {
  try {
    return (
      isBundled
        ? { ...require("@bufbuild/protobuf"), ...require("@bufbuild/protobuf/wkt") }
        : {
            ...createRequire(import.meta.url)("@bufbuild/protobuf"),
            ...createRequire(import.meta.url)("@bufbuild/protobuf/wkt"),
          }
    ) as Library;
  } catch (cause) {
    const modules = ["@bufbuild/protobuf", "@bufbuild/protobuf/wkt"];
    return loadUnbundled(wanted, modules, cause) as Library;
  }
}
