/**
 * `node scripts/pack.js [FOLDER]`: packs the package, as it would be published, into FOLDER/plexo.tgz,
 * and prints that path. FOLDER is .cache by default. If the build is out of date, it is renewed first.
 *
 * The packed package.json lacks the fields that only this checkout needs. Among them are the scripts:
 * npm would warn users of a `prepare` script, which is not even in the package.
 *
 * The package contains the manual. Links from it to files that are not packed, such as sources and tests,
 * become text that names the file: there is no public URL to which they could lead.
 */
import { spawnSync } from "node:child_process";
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import process from "node:process";

/** @typedef {{ version: string, files: string[], [field: string]: unknown }} Manifest */

const unpublished = ["scripts", "devDependencies", "allowScripts", "resolutions"];
const folder = resolve(process.argv[2] ?? ".cache");
const tarball = join(folder, "plexo.tgz");
const manifest = /** @type {Manifest} */ (JSON.parse(readFileSync("package.json", "utf8")));

run("node scripts/build.js --if-stale", process.cwd());
mkdirSync(folder, { recursive: true });
const staged = mkdtempSync(join(tmpdir(), "plexo-pack-"));
try {
  stage(staged);
  // The output is ignored: a list of all files, and the name of the tarball, which is renamed below.
  run(`npm pack --quiet --pack-destination "${folder}"`, staged, "ignore");
} finally {
  rmSync(staged, { recursive: true });
}
renameSync(join(folder, `plexo-${manifest.version}.tgz`), tarball);
console.log(tarball);

/**
 * Copies everything that belongs into the package to a folder.
 * @param {string} place
 */
function stage(place) {
  for (const file of [...manifest.files, "README.md", "LICENSE"]) {
    cpSync(file, join(place, file), { recursive: true });
  }
  for (const file of readdirSync(place, { encoding: "utf8", recursive: true })) {
    if (file.endsWith(".md")) unlinkUnpacked(place, file);
  }
  const published = Object.fromEntries(
    Object.entries(manifest).filter(([field]) => !unpublished.includes(field)),
  );
  writeFileSync(join(place, "package.json"), `${JSON.stringify(published, undefined, 2)}\n`);
}

/**
 * Replaces each link from a staged page to a file that only the repository has.
 * @param {string} place The folder of the staged package.
 * @param {string} page The path of the page, there and in the repository.
 */
function unlinkUnpacked(place, page) {
  const text = readFileSync(join(place, page), "utf8").replaceAll(
    /\[([^[\]]*)\]\(([^)#:]+)(?:#[^)]*)?\)/g,
    (link, /** @type {string} */ label, /** @type {string} */ target) => {
      const path = join(dirname(page), target).replaceAll("\\", "/");
      // A link that is broken in the repository too stays, so that the tests report it.
      if (existsSync(join(place, path)) || !existsSync(path)) return link;
      const isPath = label.replaceAll("`", "") === path;
      return isPath
        ? `\`${path}\` (in the repository)`
        : `${label} (\`${path}\` in the repository)`;
    },
  );
  writeFileSync(join(place, page), text);
}

/**
 * Runs a command in a shell; throws if it fails.
 * @param {string} command
 * @param {string} cwd
 * @param {"inherit" | "ignore"} stdout
 */
function run(command, cwd, stdout = "inherit") {
  const { status } = spawnSync(command, {
    cwd,
    shell: true,
    stdio: ["inherit", stdout, "inherit"],
  });
  if (status !== 0) throw new Error(`${command} failed`);
}
