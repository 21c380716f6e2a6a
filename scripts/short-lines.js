/** Keeps stack traces of minified code readable: by short lines, and by the names of private methods. */
import { parseSync, Visitor } from "rolldown/utils";

/** A long statement is continued on a new line at the first opportunity after this many characters. */
const charsMin = 80;
/** Stands for the `#` of a private method while the minifier runs. */
const disguise = "$private$";

/** @typedef {{ start: number }} Node */

/**
 * Breaks minified code into lines. Node prints the line of an uncaught error above its message, so each
 * statement and each member of a class begins a line.
 * @param {string} code An ES module.
 */
export function shortLines(code) {
  /** @type {Map<number, number>} Where a line may begin, and how long the line before it must be. */
  const starts = new Map();
  /** @param {Node[]} nodes */
  const always = (nodes) => {
    for (const { start } of nodes) starts.set(start, 1);
  };
  /** @param {(Node | null)[]} nodes Each follows a punctuator, so that a line break changes nothing. */
  const ifLong = (nodes) => {
    for (const node of nodes) if (node !== null) starts.set(node.start, charsMin);
  };
  new Visitor({
    Program: ({ body }) => always(body),
    BlockStatement: ({ body }) => always(body),
    ClassBody: ({ body }) => always(body),
    SwitchStatement: ({ cases }) => always(cases),
    VariableDeclaration: ({ declarations }) => ifLong(declarations.slice(1)),
    SequenceExpression: ({ expressions }) => ifLong(expressions.slice(1)),
    ObjectExpression: ({ properties }) => ifLong(properties),
    ArrayExpression: ({ elements }) => ifLong(elements),
    CallExpression: (call) => ifLong(call.arguments),
    ConditionalExpression: ({ consequent, alternate }) => ifLong([consequent, alternate]),
    LogicalExpression: ({ right }) => ifLong([right]),
    ImportDeclaration: ({ specifiers }) => ifLong(specifiers.slice(1)),
    ExportNamedDeclaration: ({ specifiers }) => ifLong(specifiers),
  }).visit(parseSync("minified.js", code).program);
  /** @type {string[]} */
  const lines = [];
  let from = 0;
  for (const [start, chars] of [...starts].toSorted(([one], [other]) => one - other)) {
    if (start - from < chars) continue;
    lines.push(code.slice(from, start));
    from = start;
  }
  return [...lines, code.slice(from)].join("\n");
}

/**
 * Makes private methods look public. The minifier has no option to keep their names, and a stack trace
 * would show `#e`. Private fields are left to the minifier, unless they are declared with a function.
 * @param {string} code An ES module that is not minified yet.
 * @throws {Error} if `revealPrivateMethods` would change other parts of this code.
 */
export function disguisePrivateMethods(code) {
  if (code.includes(disguise)) throw new Error(`the code must not contain ${disguise}`);
  /** @type {Set<string>} */
  const methods = new Set();
  /** @type {(Node & { name: string })[]} */
  const uses = [];
  new Visitor({
    MethodDefinition: ({ key }) => {
      if (key.type === "PrivateIdentifier") methods.add(key.name);
    },
    PropertyDefinition: ({ key, value }) => {
      const isFunction = value?.type.endsWith("FunctionExpression") === true;
      if (key.type === "PrivateIdentifier" && isFunction) methods.add(key.name);
    },
    PrivateIdentifier: (use) => void uses.push(use),
  }).visit(parseSync("chunk.js", code).program);
  const signs = uses
    .filter(({ name }) => methods.has(name))
    .map(({ start }) => start)
    .toSorted((one, other) => one - other);
  return [-1, ...signs].map((sign, index) => code.slice(sign + 1, signs[index])).join(disguise);
}

/**
 * Undoes `disguisePrivateMethods`.
 * @param {string} code
 */
export function revealPrivateMethods(code) {
  return code.replaceAll(disguise, "#");
}
