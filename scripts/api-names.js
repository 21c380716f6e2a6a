/** Lists the public API of a built package: every name that a user's program can depend on. */
import { readFileSync } from "node:fs";
import { join, resolve, sep } from "node:path";
import ts from "typescript";

/** How deep the members of types without an exported name are followed. */
const depthMax = 4;

/**
 * One line for each export, member and string literal, sorted. `plexo/nats NatsOptions.prefix` is a
 * member, `f(1).x` a member of the first parameter, and `f().x` one of the result.
 * @param {string} folder The package, with its declarations built.
 * @returns {string[]}
 */
export function apiNames(folder) {
  const entries = entryPoints(folder);
  const program = ts.createProgram([...entries.values()], {
    module: ts.ModuleKind.NodeNext,
    target: ts.ScriptTarget.ESNext,
    strict: true,
    types: ["node"],
  });
  const checker = program.getTypeChecker();
  const exported = [...entries].flatMap(([entry, file]) => {
    const source = program.getSourceFile(file);
    const module = source && checker.getSymbolAtLocation(source);
    if (module === undefined) throw new Error(`${file} is missing; run "npm run build"`);
    return checker.getExportsOfModule(module).map((alias) => {
      const isAlias = (alias.flags & ts.SymbolFlags.Alias) !== 0;
      const symbol = isAlias ? checker.getAliasedSymbol(alias) : alias;
      return { path: `${entry} ${alias.name}`, symbol, isValue: isValue(alias, symbol) };
    });
  });
  const named = new Set(exported.map(({ symbol }) => symbol));
  const walker = new Walker(checker, resolve(folder, "dist"), named);
  for (const each of exported) walker.addExport(each.path, each.symbol, each.isValue);
  return [...walker.lines].sort();
}

/** @param {string} folder */
function entryPoints(folder) {
  const { exports } = /** @type {{ exports: Record<string, string | { types: string }> }} */ (
    JSON.parse(readFileSync(join(folder, "package.json"), "utf8"))
  );
  /** @type {Map<string, string>} */
  const entries = new Map();
  for (const [key, target] of Object.entries(exports)) {
    if (typeof target === "string") continue;
    entries.set(key.replace(".", "plexo"), resolve(folder, target.types));
  }
  return entries;
}

/**
 * Whether the export exists at run time.
 * @param {ts.Symbol} alias
 * @param {ts.Symbol} symbol
 */
function isValue(alias, symbol) {
  const isTypeOnly = alias.declarations?.some(ts.isTypeOnlyImportOrExportDeclaration) === true;
  return !isTypeOnly && (symbol.flags & ts.SymbolFlags.Value) !== 0;
}

class Walker {
  /** @type {Set<string>} */
  lines = new Set();
  #checker;
  #dist;
  #named;

  /**
   * @param {ts.TypeChecker} checker
   * @param {string} dist
   * @param {Set<ts.Symbol>} named The exported symbols: each is listed under its own name only.
   */
  constructor(checker, dist, named) {
    this.#checker = checker;
    this.#dist = `${dist.replaceAll(sep, "/")}/`;
    this.#named = named;
  }

  /**
   * @param {string} path
   * @param {ts.Symbol} symbol
   * @param {boolean} hasValue
   */
  addExport(path, symbol, hasValue) {
    if ((symbol.flags & ts.SymbolFlags.Type) !== 0) {
      this.lines.add(`${path} (type)`);
      this.#expand(path, this.#checker.getDeclaredTypeOfSymbol(symbol), []);
    }
    if (!hasValue) return;
    this.lines.add(`${path} (value)`);
    const type = this.#checker.getTypeOfSymbol(symbol);
    if ((symbol.flags & ts.SymbolFlags.Class) === 0) this.#follow(path, type, []);
    else this.#expand(`${path}.constructor`, type, []);
  }

  /**
   * Lists the members of a type that a declaration refers to, unless the type is exported itself.
   * @param {string} path
   * @param {ts.Type} type
   * @param {ts.Type[]} outer The types that led here.
   */
  #follow(path, type, outer) {
    if (outer.length > depthMax || outer.includes(type)) return;
    if ([type.aliasSymbol, type.getSymbol()].some((each) => this.#isNamedType(each, type))) return;
    this.#expand(path, type, outer);
  }

  /**
   * @param {string} path
   * @param {ts.Type} type
   * @param {ts.Type[]} outer
   */
  #expand(path, type, outer) {
    if (type.isStringLiteral()) this.lines.add(`${path} "${type.value}"`);
    if (type.isUnion()) for (const each of type.types) this.#follow(path, each, outer);
    if ((type.flags & (ts.TypeFlags.Object | ts.TypeFlags.Intersection)) === 0) return;
    const inner = [...outer, type];
    for (const member of type.getProperties()) {
      const flags = modifiersOf(member);
      const isPrivate = member.name.includes("#") || (flags & ts.ModifierFlags.Private) !== 0;
      if (isPrivate || !this.#isOurs(member)) continue;
      const name = `${path}.${member.name.replace(/^__@(\w+)@\d+$/, "[$1]")}`;
      this.lines.add(name);
      // The types of protected members lead to internal classes.
      if ((flags & ts.ModifierFlags.Protected) !== 0) continue;
      this.#follow(name, this.#checker.getTypeOfSymbol(member), inner);
    }
    if (!this.#isOurs(type.getSymbol())) {
      // The items of arrays, promises and the like.
      const { typeArguments = [] } = /** @type {ts.TypeReference} */ (type);
      for (const each of typeArguments) this.#follow(path, each, inner);
      return;
    }
    for (const signature of [...type.getCallSignatures(), ...type.getConstructSignatures()]) {
      for (const [index, parameter] of signature.parameters.entries()) {
        this.#follow(`${path}(${index + 1})`, this.#checker.getTypeOfSymbol(parameter), inner);
      }
      this.#follow(`${path}()`, signature.getReturnType(), inner);
    }
  }

  /**
   * @param {ts.Symbol | undefined} symbol
   * @param {ts.Type} type
   */
  #isNamedType(symbol, type) {
    if (symbol === undefined || !this.#named.has(symbol)) return false;
    // A function has no name as a type.
    return (symbol.flags & ts.SymbolFlags.Type) !== 0 || type.aliasSymbol === symbol;
  }

  /** @param {ts.Symbol | undefined} symbol */
  #isOurs(symbol) {
    const declarations = symbol?.declarations ?? [];
    return declarations.some((each) => each.getSourceFile().fileName.startsWith(this.#dist));
  }
}

/** @param {ts.Symbol} member */
function modifiersOf({ valueDeclaration }) {
  return valueDeclaration === undefined ? 0 : ts.getCombinedModifierFlags(valueDeclaration);
}
