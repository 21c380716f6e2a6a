/**
 * `node scripts/pack.js [FOLDER]`: packs the package, as it would be published, into FOLDER/plexo.tgz,
 * and prints that path. FOLDER is .cache by default. If the build is out of date, it is renewed first.
 *
 * The packed package.json lacks the fields that only this checkout needs. Among them are the scripts:
 * npm would warn users of a `prepare` script, which is not even in the package.
 *
 * The package contains the manual. Links from it to files that are not packed, such as sources and tests,
 * become text that names the file: there is no public URL to which they could lead.
 *
 * `npm pack` runs this script afterwards with `--postpack`, which replaces npm's tarball. To have npm pack
 * the right files itself, a script would have to edit the checkout, and an interruption would leave it so.
 */
import { spawnSync } from "node:child_process";
import {
  copyFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import process from "node:process";

/** @typedef {{ version: string, files: string[], [field: string]: unknown }} Manifest */

const unpublished = ["scripts", "devDependencies", "allowScripts", "resolutions"];
const manifest = /** @type {Manifest} */ (JSON.parse(readFileSync("package.json", "utf8")));
const npmTarballName = `plexo-${manifest.version}.tgz`;

if (process.argv[2] === "--postpack") {
  replaceNpmTarball();
} else {
  const tarball = resolve(process.argv[2] ?? ".cache", "plexo.tgz");
  pack(tarball);
  console.log(tarball);
}

/** Writes nothing to stdout, where callers of `npm pack` read the name of the tarball. */
function replaceNpmTarball() {
  const { env } = process;
  if (env.npm_command === "publish") {
    // npm would upload the tarball that it has in memory.
    console.error(
      `Publish a tarball, not this folder: run npm pack, then npm publish ./${npmTarballName}`,
    );
    process.exit(1);
  }
  // Other package managers may run this hook to install from git, and do not tell where they pack.
  const isNpm = env.npm_execpath?.endsWith("npm-cli.js") === true;
  if (!isNpm || env.npm_command !== "pack" || env.npm_config_dry_run === "true") return;
  const tarball = resolve(
    env.INIT_CWD ?? ".",
    env.npm_config_pack_destination ?? ".",
    npmTarballName,
  );
  // Removed first, so that a failure does not leave the wrong package.
  rmSync(tarball);
  pack(tarball);
  console.error(
    `Repacked ${npmTarballName} as a release. npm reports the sizes and checksums from before that.`,
  );
}

/** @param {string} tarball The path of the file to write. */
function pack(tarball) {
  run("node scripts/build.js --if-stale", process.cwd());
  mkdirSync(dirname(tarball), { recursive: true });
  const staged = mkdtempSync(join(tmpdir(), "plexo-pack-"));
  try {
    stage(staged);
    // The destination overrides that of an outer npm. The output is only the name of the tarball.
    run("npm pack --quiet --pack-destination .", staged, "ignore");
    copyFileSync(join(staged, npmTarballName), tarball);
  } finally {
    rmSync(staged, { recursive: true });
  }
}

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
