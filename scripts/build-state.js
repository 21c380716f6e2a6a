/** Build state: tells whether dist and build are up to date with the sources. */
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** What a build reads besides the programs. A folder stands for everything in it. */
const sources = [
  "src",
  "console",
  "package.json",
  "package-lock.json",
  "scripts/bundle.js",
  "scripts/bundle-console.js",
  "scripts/bundle-pure.js",
  "scripts/entry-points.js",
  "scripts/bundle-declarations.js",
  "tsconfig.base.json",
  "tsconfig.json",
  "scripts/tsconfig.programs.json",
];

/**
 * Records a finished build: the time when it began, then the other paths that it read, one a line. The
 * file is in `build`, so that it is deleted with that folder.
 */
const stamp = "build/built-from.txt";

/**
 * Records that a build has ended well.
 * @param {number} startedMs When the build began, by the wall clock, as in the times of files. It may
 *   have missed later changes.
 */
export function recordBuild(startedMs) {
  writeFileSync(stamp, [startedMs, ...programs()].join("\n"));
}

/**
 * Returns whether nothing that a build reads was changed, added or removed since the last one began.
 */
export function isBuildCurrent() {
  if (!existsSync("dist") || !existsSync(stamp)) return false;
  const [startedMs, ...others] = readFileSync(stamp, "utf8").split("\n");
  return [...sources, ...others].every((path) => newestMs(path) < Number(startedMs));
}

/**
 * Returns the folders of the programs, in which there may be new ones, and the source of each built
 * file, since some are imported from other folders.
 * @returns {string[]}
 */
function programs() {
  const text = readFileSync("scripts/tsconfig.programs.json", "utf8");
  const { include } = /** @type {{ readonly include: readonly string[] }} */ (JSON.parse(text));
  const built = readdirSync("build", { encoding: "utf8", recursive: true });
  const files = built.filter((path) => path.endsWith(".js"));
  return [
    ...include.map((path) => join("scripts", path)),
    ...files.map((path) => path.replace(/\.js$/, ".ts")),
  ];
}

/**
 * Returns when a path last changed. For a folder, that includes the time when a file was last added or
 * removed. A path that does not exist counts as changed just now.
 * @param {string} path
 * @returns {number}
 */
function newestMs(path) {
  const own = statSync(path, { throwIfNoEntry: false });
  if (own === undefined) return Number.POSITIVE_INFINITY;
  if (!own.isDirectory()) return own.mtimeMs;
  const names = readdirSync(path).filter((name) => name !== "node_modules");
  return Math.max(own.mtimeMs, ...names.map((name) => newestMs(join(path, name))));
}
