/** Lets the bundlers of users drop the constants that a program does not use. */
import { parseSync } from "rolldown/utils";

const pure = "/*@__PURE__*/";

/**
 * Marks top-level constants as free of side effects, as package.json does for whole files. A bundler cannot
 * know that of `new`, of spread and of a static block, and would keep the option tables of all transports and
 * all error classes in every page. So a static block may change only its own class.
 * @param {string} code An ES module without comments, and so without such annotations.
 */
export function markPure(code) {
  const values = parseSync("chunk.js", code)
    .program.body.flatMap((node) => (node.type === "VariableDeclaration" ? node.declarations : []))
    .flatMap(({ init }) => init ?? []);
  let marked = "";
  let from = 0;
  for (const value of values) {
    const spreads =
      value.type === "ObjectExpression" &&
      value.properties.some(({ type }) => type === "SpreadElement");
    const needsCall =
      spreads ||
      (value.type === "ClassExpression" &&
        value.body.body.some(({ type }) => type === "StaticBlock"));
    if (!needsCall && value.type !== "NewExpression") continue;
    const text = code.slice(value.start, value.end);
    marked += `${code.slice(from, value.start)}${pure}${needsCall ? `(()=>(${text}))()` : text}`;
    from = value.end;
  }
  return marked + code.slice(from);
}
