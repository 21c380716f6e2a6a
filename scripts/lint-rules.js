/** Rules for oxlint that it does not have itself. */
import { dirname, relative, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { objectionTo } from "./layers.js";

/** @typedef {{ filename: string, report(problem: { node: object, message: string }): void }} Context */

const sources = fileURLToPath(new URL("../src", import.meta.url));
/** @param {string} file */
const inSources = (file) => relative(sources, file).replaceAll("\\", "/");

export default {
  meta: { name: "plexo" },
  rules: {
    layers: {
      /** @param {Context} context */
      create(context) {
        /** @param {{ source: { value?: unknown } | null }} node */
        const check = (node) => {
          const specifier = node.source?.value;
          if (typeof specifier !== "string" || !specifier.startsWith(".")) return;
          const imported = resolve(dirname(context.filename), specifier);
          const message = objectionTo(inSources(context.filename), inSources(imported));
          if (message !== undefined) context.report({ node, message });
        };
        return {
          ImportDeclaration: check,
          ImportExpression: check,
          ExportAllDeclaration: check,
          ExportNamedDeclaration: check,
          TSImportType: check,
        };
      },
    },
    /**
     * For such a declaration the bundler imports a helper from a package that no user of plexo has. Tests
     * do not notice: that package is installed here.
     */
    "no-using": {
      /** @param {Context} context */
      create: (context) => ({
        /** @param {{ kind: string }} node */
        VariableDeclaration(node) {
          if (!node.kind.endsWith("using")) return;
          context.report({
            node,
            message:
              "The built package could not be loaded; close it in a `finally` block instead.",
          });
        },
      }),
    },
  },
};
