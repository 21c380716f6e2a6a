/**
 * Bundles the code of the package: one file for each entry point, two for everything that
 * `import "plexo"` loads, and one for each other set of modules that several entry points share. Node has
 * to find, read and compile each file separately: with twenty files, that import took twice as long.
 */
import { readFileSync } from "node:fs";
import { rolldown } from "rolldown";
import { markPure } from "./bundle-pure.js";
import { commandName, entryPoints, sourceOf } from "./entry-points.js";
import { disguisePrivateMethods, revealPrivateMethods, shortLines } from "./short-lines.js";

const keepNames = { function: true, class: true };
/** Node prints the line of an uncaught error. `keepNames` does not apply to a class from another file. */
const errorNames = readFileSync("src/util/errors.ts", "utf8").match(/(?<=export class )\w+/g) ?? [];
/** Modules that nothing imports: the `browser` field of package.json puts them in the place of others. */
const browserReplacements = ["schemas/browser-codecs"];

/**
 * What modules with only message types and a codec need of `import "plexo"`. These have a file of their own: a
 * bundler drops a whole file that a page does not use, but within a file it keeps all that might have a side effect.
 */
const vocabulary = [
  "core/neuron",
  "core/namespace",
  "core/question",
  "codec/bytes",
  "codec/string",
  "util/checks/choice",
];
/** @param {string} path */
const isVocabulary = (path) =>
  vocabulary.some((name) => path.replaceAll("\\", "/").endsWith(`/src/${name}.ts`));

/**
 * Writes the bundle.
 * @param {string} folder The folder for the files. In it, each entry point has the path that
 *   package.json gives it in dist.
 */
export async function bundle(folder) {
  const names = [
    ...entryPoints.flatMap(({ name, browserName }) => [name, browserName ?? []].flat()),
    commandName,
    ...browserReplacements,
  ];
  const build = await rolldown({
    input: Object.fromEntries(names.map((name) => [name, `src/${sourceOf(name)}.ts`])),
    platform: "node",
    // Other packages are not bundled: a user may have another version of them, or none. This pattern
    // must not match the paths of plexo's own modules, which begin with a drive on Windows.
    external: /^[^./\\](?!:[\\/])/,
    transform: { target: "node20" },
    // Parsing the code twice is a large part of this build, which rolldown would warn about.
    checks: { bundlerTimings: false },
    plugins: [
      {
        name: "readable stack traces",
        // The minifier runs between these two hooks.
        renderChunk: (code) => disguisePrivateMethods(code),
        generateBundle: (_, files) => {
          for (const file of Object.values(files)) {
            if (file.type !== "chunk") continue;
            const code = revealPrivateMethods(file.code);
            file.code = shortLines(
              ["vocabulary", "core"].includes(file.name) ? markPure(code) : code,
            );
          }
        },
      },
    ],
  });
  await build.write({
    dir: folder,
    entryFileNames: "[name].js",
    chunkFileNames: "shared/[name].js",
    // Editors show the comments of the declaration files.
    comments: false,
    // Unminified, the import takes about a tenth longer. Stack traces, `console.log` and errors need the names.
    minify: {
      compress: { keepNames },
      mangle: { keepNames, reserved: errorNames },
      codegen: { removeWhitespace: true },
    },
    // Otherwise `require` of an optional package becomes a call that other bundlers neither see nor can run
    // in a CommonJS file.
    polyfillRequire: false,
    // A group includes what its modules import, but not what they load on demand.
    codeSplitting: {
      groups: [
        { name: "vocabulary", test: isVocabulary, priority: 1 },
        { name: "core", test: /[\\/]src[\\/]index\.ts$/ },
      ],
    },
  });
  await build.close();
}
