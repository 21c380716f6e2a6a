/**
 * Replaces named numbers by their values. The bundler of a page turns each top-level `const` into a `var`
 * before it minifies, and then keeps both the names and the tables of flags.
 */
import { parseSync } from "rolldown/utils";

/** @import { ESTree } from "rolldown/utils" */
/** @typedef {{ start: number, end: number, text: string }} Edit */

/**
 * Inlines top-level constants that are a number, or a table of numbers. It leaves a name alone if another
 * variable has it too, and a table if the code does anything but read its members.
 * @param {string} code An ES module.
 */
export function inlineNumbers(code) {
  const { program } = parseSync("chunk.js", code);
  const uses = usesIn(program);
  const edits = program.body
    .flatMap((node) =>
      node.type === "VariableDeclaration" && node.kind === "const" ? node.declarations : [],
    )
    .flatMap(({ id, init }) => {
      if (id.type !== "Identifier" || init === null) return [];
      const others = (uses.get(id.name) ?? []).filter(({ node }) => node !== id);
      const found = others.map((use) =>
        init.type === "ObjectExpression" ? memberEdits(init, use) : numberEdits(init, use),
      );
      return found.every((each) => each !== undefined) ? found.flat() : [];
    });
  let inlined = "";
  let from = 0;
  for (const { start, end, text } of edits.sort((one, other) => one.start - other.start)) {
    inlined += code.slice(from, start) + text;
    from = end;
  }
  return inlined + code.slice(from);
}

/**
 * A node and its place in the tree.
 * @typedef {object} Use
 * @property {ESTree.Node} node
 * @property {string} place The type of its parent and its key there, such as "CallExpression.arguments".
 * @property {Use} [parent]
 */

/**
 * Returns the identifiers by name, without the names of properties.
 * @param {ESTree.Program} program
 */
function usesIn(program) {
  /** @type {Map<string, Use[]>} */
  const uses = new Map();
  /** @param {Use} use */
  const visit = (use) => {
    const { node } = use;
    if (node.type === "Identifier") {
      if (!uses.has(node.name)) uses.set(node.name, []);
      uses.get(node.name)?.push(use);
    }
    const hasName = "computed" in node && !node.computed;
    for (const [key, value] of Object.entries(node)) {
      if (typeof value !== "object" || (hasName && (key === "key" || key === "property"))) continue;
      for (const child of /** @type {(ESTree.Node | null)[]} */ ([value].flat())) {
        if (child?.type) visit({ node: child, place: `${node.type}.${key}`, parent: use });
      }
    }
  };
  visit({ node: program, place: "" });
  return uses;
}

/** The places where an expression is only read. */
const readPlaces = [
  /^(?:Array|Binary|Conditional|Logical)Expression\./,
  /\.(?:arguments|body|expressions|init|right|test)$/,
  /^(?:ReturnStatement\.argument|PropertyDefinition\.value|MemberExpression\.property)$/,
];

/** @param {Use} use */
function isRead({ place, parent }) {
  if (parent?.node.type === "UnaryExpression") return parent.node.operator !== "delete";
  return (
    parent?.place === "ObjectExpression.properties" || readPlaces.some((each) => each.test(place))
  );
}

/**
 * @param {ESTree.Node | undefined} value
 * @param {Use} use
 * @returns {Edit[] | undefined} Undefined if the constant must stay.
 */
function numberEdits(value, use) {
  if (value?.type !== "Literal" || typeof value.value !== "number") return undefined;
  const { node, parent } = use;
  if (parent?.node.type === "ExportSpecifier") return [];
  if (!isRead(use)) return undefined;
  const isShorthand = parent?.node.type === "Property" && parent.node.shorthand;
  const { start, end } = node;
  return [
    isShorthand
      ? { start: end, end, text: `: ${value.raw}` }
      : { start, end, text: `${value.raw}` },
  ];
}

/**
 * @param {ESTree.ObjectExpression} table
 * @param {Use} use
 * @returns {Edit[] | undefined} Undefined if the table must stay.
 */
function memberEdits(table, { parent }) {
  if (parent?.node.type !== "MemberExpression" || parent.node.computed) return undefined;
  /** @type {Map<string, ESTree.Node>} */
  const values = new Map();
  for (const each of table.properties) {
    if (each.type !== "Property" || each.computed || each.key.type !== "Identifier")
      return undefined;
    values.set(each.key.name, each.value);
  }
  return numberEdits(values.get(parent.node.property.name), parent);
}
