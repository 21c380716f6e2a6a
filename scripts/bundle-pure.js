/** Lets the bundlers of users drop the constants that a program does not use. */
import { parseSync } from "rolldown/utils";

const pure = "/*@__PURE__*/";

/**
 * Marks top-level constants as free of side effects, as package.json does for whole files. A bundler cannot
 * know that of a call, an operator, a property, spread or a static block, and would keep the option tables of all
 * transports and all error classes in every page. So the initializer of a constant may change only that constant.
 * @param {string} code An ES module without comments, and so without such annotations.
 */
export function markPure(code) {
  const values = parseSync("chunk.js", code)
    .program.body.flatMap((node) => (node.type === "VariableDeclaration" ? node.declarations : []))
    .flatMap(({ init }) => init ?? []);
  let marked = "";
  let from = 0;
  for (const value of values) {
    const needsCall = looksImpure(value);
    if (!needsCall && value.type !== "NewExpression" && value.type !== "CallExpression") continue;
    const text = code.slice(value.start, value.end);
    marked += `${code.slice(from, value.start)}${pure}${needsCall ? `(()=>(${text}))()` : text}`;
    from = value.end;
  }
  return marked + code.slice(from);
}

/**
 * Whether the expression must be wrapped in a call, because an annotation covers only the call itself.
 * @param {import("rolldown/utils").ESTree.Node} node
 * @returns {boolean}
 */
function looksImpure(node) {
  if (node.type === "ObjectExpression") return node.properties.some(looksImpure);
  if (node.type === "Property") return looksImpure(node.value);
  if (node.type === "ClassExpression") return node.body.body.some(looksImpure);
  if (node.type === "NewExpression")
    return node.arguments.some(({ type }) => type === "NewExpression");
  return ["SpreadElement", "StaticBlock", "BinaryExpression", "MemberExpression"].includes(
    node.type,
  );
}
