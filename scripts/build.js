/**
 * Builds the package into dist, and the programs that use it (bench, demo, examples, interop) into
 * build.
 *
 * Both are built from scratch in new folders, which replace the old ones when they are complete. So no
 * file of an older build is shipped, and the old build remains usable until then, even if this script
 * is interrupted. Types are not checked: `npm run check` does that.
 *
 * With `--if-stale` nothing is built if the last build is up to date. npm runs the script `prepare`,
 * and so this one, more often than expected: also for `npx plexo` in this folder, and perhaps twice at
 * the same time.
 */
import { spawn } from "node:child_process";
import { chmodSync, existsSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import process from "node:process";
import { buildElsewhere, hasTools } from "./build-elsewhere.js";
import { isBuildCurrent, recordBuild } from "./build-state.js";
import { takeBuildTurn } from "./build-turn.js";

const isGoodEnough = () => process.argv.includes("--if-stale") && isBuildCurrent();

if (!hasTools()) buildElsewhere();
else if (!isGoodEnough()) {
  await takeBuildTurn(() => tell("waiting for another build of plexo"));
  if (!isGoodEnough()) await build();
}

async function build() {
  tell("building plexo");
  const startedMs = Date.now();
  const [dist, types, programs] = ["dist.new", "dist.types", "build.new"];
  for (const folder of [dist, types, programs]) rmSync(folder, { recursive: true, force: true });
  mkdirSync(programs);
  const compiling = allCompile([
    ["src/tsconfig.build.json", "--emitDeclarationOnly", "--declarationDir", types],
    ["scripts/tsconfig.programs.json", "--outDir", programs],
  ]);
  // Imported only when needed, since they load compilers of their own.
  const { bundle } = await import("./bundle.js");
  const { bundleConsole } = await import("./bundle-console.js");
  const { bundleDeclarations } = await import("./bundle-declarations.js");
  // Wait for all, even if one fails: otherwise the others would still write while the next build
  // begins.
  const [isWhole, code, page] = await Promise.allSettled([
    compiling,
    bundle(dist),
    bundleConsole(`${dist}/console/page`),
  ]);
  if (code.status === "rejected") throw code.reason;
  if (page.status === "rejected") throw page.reason;
  if (isWhole.status === "rejected" || !isWhole.value) process.exit(1);
  await bundleDeclarations(types, dist, code.value);
  rmSync(types, { recursive: true });
  // npm makes the command of an installed package executable, but `npx plexo` in this folder runs the
  // file as it is.
  chmodSync(`${dist}/cli/main.js`, 0o755);
  await replace("dist", dist);
  await replace("build", programs);
  recordBuild(startedMs);
}

/**
 * Puts a new folder in the place of an old one.
 * @param {string} folder
 * @param {string} successor
 */
async function replace(folder, successor) {
  const { renameRetrying } = await importRename();
  const old = `${folder}.old`;
  rmSync(old, { recursive: true, force: true });
  if (existsSync(folder)) await renameRetrying(folder, old);
  await renameRetrying(successor, folder);
  rmSync(old, { recursive: true, force: true });
}

/** Compiles and imports the library's module for renames. Node 20 cannot import TypeScript. */
async function importRename() {
  const esbuild = await import("esbuild");
  const { outputFiles } = await esbuild.build({
    entryPoints: ["src/io/rename.ts"],
    bundle: true,
    platform: "node",
    format: "esm",
    write: false,
  });
  const url = `data:text/javascript,${encodeURIComponent(outputFiles[0]?.text ?? "")}`;
  const loaded = /** @type {typeof import("../src/io/rename.ts")} */ (await import(url));
  return loaded;
}

/**
 * Compiles all projects at the same time, since none needs the output of another.
 * @param {string[][]} projects The configuration file of each project, and its options.
 */
async function allCompile(projects) {
  const { tsc } = await import("./compiler.js");
  const codes = projects.map(([project = "", ...options]) => {
    const args = [tsc, "-p", project, "--noCheck", ...options];
    const compiler = spawn(process.execPath, args, { stdio: "inherit" });
    return new Promise((resolve) => compiler.once("exit", resolve));
  });
  return (await Promise.all(codes)).every((code) => code === 0);
}

/**
 * Prints a message. npx hides the output of its scripts, so there the message goes to the terminal
 * itself, if there is one.
 * @param {string} text
 */
function tell(text) {
  try {
    if (process.env.npm_command === "exec") writeFileSync("/dev/tty", `${text}\n`);
    else console.error(text);
  } catch {
    console.error(text);
  }
}
