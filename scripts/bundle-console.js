/**
 * Bundles the console's page. `npm run build:console` runs this file alone, and replaces only
 * dist/console/page.
 */
import { cpSync, existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";

const pageSource = "console/page";

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  rmSync("dist/console/page", { recursive: true, force: true });
  await bundleConsole("dist/console/page");
}

/**
 * Writes index.html, main.js, style.css, a script for each file whose name ends in `worker.ts`, and
 * the licences.
 * @param {string} folder
 */
export async function bundleConsole(folder) {
  const workers = readdirSync(pageSource, { encoding: "utf8", recursive: true }).filter((path) =>
    path.endsWith("worker.ts"),
  );
  const { metafile } = await build({
    entryPoints: ["main.tsx", "style.css", ...workers].map((path) => join(pageSource, path)),
    entryNames: "[name]",
    outdir: folder,
    bundle: true,
    splitting: true,
    format: "esm",
    target: ["es2022", "chrome111", "firefox115", "safari16.4"],
    minify: true,
    legalComments: "none",
    metafile: true,
    logLevel: "warning",
    // The page uses only `readFields`. The bundler would emit the entry point's lazy imports too.
    alias: { "plexo/schemas": "./src/codec/json-schema/fields.ts" },
    tsconfig: join(pageSource, "tsconfig.json"),
  });
  // Styles that scripts import follow the page's own, in the same file.
  const [styles, imported] = [join(folder, "style.css"), join(folder, "main.css")];
  if (existsSync(imported)) {
    writeFileSync(styles, readFileSync(imported), { flag: "a" });
    rmSync(imported);
  }
  for (const name of readdirSync(pageSource).filter((each) => /\.(?:html|svg)$/.test(each))) {
    cpSync(join(pageSource, name), join(folder, name));
  }
  writeFileSync(join(folder, "licenses.txt"), licensesOf(Object.keys(metafile.inputs)));
}

/**
 * Returns the licence texts of the packages from which files were bundled.
 * @param {string[]} inputs
 */
function licensesOf(inputs) {
  const folders = inputs.flatMap((path) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path) ?? []);
  const texts = [...new Set(folders)].sort().map((folder) => {
    const { name, version, license, author } = /** @type {Record<string, string>} */ (
      JSON.parse(readFileSync(join(folder, "package.json"), "utf8"))
    );
    const file = readdirSync(folder).find((each) => /^licen[cs]e/i.test(each));
    if (file === undefined && license !== "MIT") throw new Error(`${name} has no licence file`);
    const text =
      file === undefined
        ? `Copyright (c) ${author}\n\n${mitTerms()}`
        : readFileSync(join(folder, file), "utf8");
    return `${name} ${version} (${license})\n\n${text.trim()}\n`;
  });
  return ["The page of the plexo console contains these libraries.\n", ...texts].join("\n---\n\n");
}

/** For a package that names the MIT licence, but does not ship its text. */
function mitTerms() {
  const text = readFileSync("node_modules/preact/LICENSE", "utf8");
  return text.slice(text.indexOf("Permission is hereby granted"));
}
