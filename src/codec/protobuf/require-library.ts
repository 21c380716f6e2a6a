/** Loads `@bufbuild/protobuf` in Node. */
import { createRequire } from "node:module";
import { isBundled, loadUnbundled } from "../optional-package.ts";
import type { Library } from "./library.ts";

const wanted = { name: "@bufbuild/protobuf", version: "2", neededBy: "protobufCodec" };

/** @throws {UsageError} if the package is not installed. */
export function requireProtobuf(): Library {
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
