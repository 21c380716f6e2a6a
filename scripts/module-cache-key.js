/**
 * Completes the key of vitest's cache of compiled modules. vitest's own key covers a module's path and
 * content, vitest.config.ts and the files that it imports. The files below also affect how a module is
 * compiled, or where its imports lead.
 */
import { createHash } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";

const settingsFiles = [
  "tsconfig.json",
  "tsconfig.base.json",
  "package.json",
  "node_modules/.package-lock.json",
];

/** @type {import("vitest/config").Plugin} */
export const moduleCacheKey = {
  name: "plexo:module-cache-key",
  configureVitest({ experimental_defineCacheKeyGenerator: defineCacheKey }) {
    /** @type {Map<string, string>} */
    const digests = new Map();
    defineCacheKey(({ id }) => digestOfSettings(dirname(id), digests));
  },
};

/**
 * Returns a digest of the settings in a folder and in all folders above it.
 * @param {string} folder
 * @param {Map<string, string>} digests Earlier results, by folder.
 * @returns {string}
 */
function digestOfSettings(folder, digests) {
  const known = digests.get(folder);
  if (known !== undefined) return known;
  const hash = createHash("sha256");
  for (const name of settingsFiles) {
    const path = join(folder, name);
    if (existsSync(path)) hash.update(name).update(readFileSync(path));
  }
  const parent = dirname(folder);
  if (parent !== folder) hash.update(digestOfSettings(parent, digests));
  const digest = hash.digest("hex");
  digests.set(folder, digest);
  return digest;
}
