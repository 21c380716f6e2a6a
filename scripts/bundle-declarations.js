/**
 * Bundles the declarations of the package: one file for each entry point, and one for each set of types that
 * several of them share. They are shared, not copied: a class with private fields is another type in each copy.
 */
import { join } from "node:path";
import { rollup } from "rollup";
import { dts } from "rollup-plugin-dts";
import ts from "typescript";
import { entryPoints, sourceOf } from "./entry-points.js";

/**
 * The marker of private fields would make the compiler refuse a neuron from another installed copy of plexo.
 * @type {import("rollup").Plugin}
 */
const structuralNeuron = {
  name: "structural neuron",
  transform: (code, path) =>
    path.endsWith(join("core", "neuron.d.ts")) ? code.replace("#private;", "") : undefined,
};

/**
 * Protected members connect plexo's own classes, so all of them are internal, with or without that tag.
 * @type {import("rollup").Plugin}
 */
const withoutProtected = {
  name: "without protected members",
  transform(code, path) {
    if (!code.includes("protected ")) return undefined;
    const members = ts
      .createSourceFile(path, code, ts.ScriptTarget.Latest)
      .statements.filter(ts.isClassDeclaration)
      .flatMap((each) => [...each.members])
      .filter((member) => !ts.isConstructorDeclaration(member) && isProtected(member));
    return members.reduceRight((rest, { pos, end }) => rest.slice(0, pos) + rest.slice(end), code);
  },
};

/** @param {ts.ClassElement} member */
function isProtected(member) {
  return (ts.getCombinedModifierFlags(member) & ts.ModifierFlags.Protected) !== 0;
}

/**
 * The plugin `dts` drops the `type` from the export of a class. An import of that class would then compile,
 * and fail at run time.
 * @param {Map<string, string[]>} values
 * @returns {import("rollup").Plugin}
 */
function markTypeExports(values) {
  return {
    name: "type exports",
    renderChunk(code, { name, isEntry }) {
      const exported = isEntry ? values.get(name) : undefined;
      if (exported === undefined) return undefined;
      /** @param {string} specifier `Name`, or `local as Name`. */
      const mark = (specifier) =>
        exported.includes(specifier.replace(/^.* as /, "")) ? specifier : `type ${specifier}`;
      return code.replace(/(?<=^export \{ )[^}]+(?= \})/gm, (list) =>
        list.split(", ").map(mark).join(", "),
      );
    },
  };
}

/**
 * @param {string} compiled Where the compiler has put the declarations of all modules.
 * @param {string} folder The folder for the bundle. In it, each entry point has the path that package.json gives
 *   it in dist.
 * @param {Map<string, string[]>} values What each entry point exports at run time, by its name.
 */
export async function bundleDeclarations(compiled, folder, values) {
  const build = await rollup({
    input: Object.fromEntries(
      entryPoints.map(({ name }) => [name, join(compiled, `${sourceOf(name)}.d.ts`)]),
    ),
    plugins: [structuralNeuron, withoutProtected, dts(), markTypeExports(values)],
    external: /^[^./\\](?!:[\\/])/,
    // It tells which types of others have no name outside of the package; they need none.
    onLog: () => {},
  });
  await build.write({
    dir: folder,
    entryFileNames: "[name].d.ts",
    chunkFileNames: ({ name }) => `types/${name.replace(/\.d$/, "")}.d.ts`,
  });
  await build.close();
}
