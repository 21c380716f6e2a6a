/** Loads the CURVE ciphers from `@noble/ciphers`, an optional peer dependency. */
import { isMissing } from "../../codec/optional-package.ts";
import type { CurveCiphers } from "../../protocol/zmtp/curve-crypto.ts";
import { UsageError } from "../../util/errors.ts";

/** @throws {UsageError} (rejects) if the package is not installed. */
export async function loadCiphers(): Promise<CurveCiphers> {
  try {
    // Bundlers tolerate a missing package only if the import is awaited directly inside a `try`.
    const { hsalsa, salsa20 } = await import("@noble/ciphers/salsa.js");
    const { poly1305 } = await import("@noble/ciphers/_poly1305.js");
    return { hsalsa, salsa20, poly1305 };
  } catch (cause) {
    if (!isMissing(cause)) throw cause;
    throw new UsageError("curve needs the package @noble/ciphers: npm install @noble/ciphers@2", {
      cause,
      details: { package: "@noble/ciphers" },
    });
  }
}
