/** Loads `@noble/ciphers` in Node. */
import { createRequire } from "node:module";
import { isBundled, loadUnbundled } from "../optional-package.ts";
import type { Library } from "./encrypted-codec.ts";

const wanted = { name: "@noble/ciphers", version: "2", neededBy: "encryptedCodec" };

/** @throws {UsageError} if the package is not installed. */
export function requireCiphers(): Library {
  try {
    return (
      isBundled
        ? { ...require("@noble/ciphers/chacha.js"), ...require("@noble/ciphers/utils.js") }
        : {
            ...createRequire(import.meta.url)("@noble/ciphers/chacha.js"),
            ...createRequire(import.meta.url)("@noble/ciphers/utils.js"),
          }
    ) as Library;
  } catch (cause) {
    const modules = ["@noble/ciphers/chacha.js", "@noble/ciphers/utils.js"];
    return loadUnbundled(wanted, modules, cause) as Library;
  }
}
