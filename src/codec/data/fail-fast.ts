/**
 * Stops the validation of a large payload early. Validators collect an issue for each wrong field of
 * each item, which takes hundreds of times the payload's size.
 *
 * Standard Schema has no option for that, and the libraries' own options miss records or range checks.
 * So this module intercepts a method of the schema during one synchronous call. It imports no library.
 */
/* oxlint-disable no-underscore-dangle -- `_zod` is where zod shows its schemas to libraries. */
import type { StandardJSONSchemaV1, StandardSchemaV1 } from "@standard-schema/spec";
import { ValueBudget } from "../../util/value-budget.ts";
import { hasReadingFallback, zodPartsOf } from "./schema-inspection.ts";

type Method = (first: never, second: never) => unknown;

interface Interception {
  readonly owner: object;
  readonly name: string;
  /** @param root The value that is being validated. */
  readonly wrap: (original: (first: unknown, second: unknown) => unknown, root: unknown) => Method;
}

/** Ends arktype's traversal. */
class Stop extends Error {
  readonly issues: readonly StandardSchemaV1.Issue[];

  constructor(issues: readonly StandardSchemaV1.Issue[]) {
    super();
    this.issues = issues;
  }
}

/** Returns a schema with the same verdicts and outputs within the budget, which reports only the first issues. */
export function failingFast(schema: StandardSchemaV1, valuesMax: number): StandardSchemaV1 {
  let interceptions: readonly Interception[] | undefined;
  const validate: StandardSchemaV1.Props["validate"] = (value) => {
    interceptions ??= interceptionsFor(schema, valuesMax);
    const restorers = interceptions.map((each) => intercept(each, value));
    try {
      return schema["~standard"].validate(value);
    } catch (cause) {
      if (cause instanceof Stop) return cause;
      throw cause;
    } finally {
      for (const restore of restorers) restore();
    }
  };
  return { "~standard": { version: 1, vendor: "plexo", validate } };
}

/** Returns the function that restores the method. A frozen schema stays as it is. */
function intercept({ owner, name, wrap }: Interception, root: unknown): () => void {
  const original: unknown = Reflect.get(owner, name);
  if (typeof original !== "function") return () => undefined;
  Reflect.set(owner, name, wrap(original.bind(owner) as () => unknown, root));
  return () => Reflect.set(owner, name, original);
}

function interceptionsFor(schema: StandardSchemaV1, valuesMax: number): readonly Interception[] {
  switch (schema["~standard"].vendor) {
    case "zod":
      return "_zod" in schema ? forZod(schema) : [forZod3(schema)];
    case "valibot":
      return forValibot(schema);
    case "arktype":
      return [forArktype(schema, valuesMax)];
    default:
      return [];
  }
}

interface ZodIssue {
  readonly code?: string;
  readonly path?: readonly unknown[];
  /** Unless it is true, the issue ends the checks, and with `abortEarly` the enclosing loops. */
  continue?: boolean | undefined;
}

/**
 * Each collection keeps only its first issue. Throwing is no option, because zod's cache for
 * recursive schemas would take the interrupted part for valid.
 */
function forZod(schema: StandardSchemaV1): Interception[] {
  const parts = zodPartsOf(schema);
  const push = pushingFirst(parts.some(({ def }) => def.type === "intersection"));
  const wrap: Interception["wrap"] =
    (run) => (payload: { issues: ZodIssue[] }, context: { abortEarly?: boolean }) => {
      payload.issues.push = push;
      context.abortEarly = true;
      return run(payload, context);
    };
  return parts
    .filter(
      ({ def }) =>
        def.element ?? def.valueType ?? def.rest ?? hasOtherValues(def.catchall?._zod.def.type),
    )
    .map((owner) => ({ owner, name: "run", wrap }));
}

/** False for strict and loose objects, which have at most one issue for all undeclared members. */
function hasOtherValues(catchallType = "never"): boolean {
  return catchallType !== "never" && catchallType !== "unknown";
}

/** @param hasIntersection An intersection forgives a key that only one side refuses, so it needs all. */
function pushingFirst(hasIntersection: boolean): ZodIssue[]["push"] {
  const mayBeForgiven = ({ code, path = [] }: ZodIssue): boolean =>
    hasIntersection &&
    (code === "invalid_key" ? path.length === 1 : code === "unrecognized_keys" && !path.length);
  return function (this: ZodIssue[], ...issues) {
    for (const issue of issues) {
      const last = this.at(-1);
      if (last === undefined || mayBeForgiven(last) || mayBeForgiven(issue)) {
        this[this.length] = issue;
      } else {
        last.continue &&= undefined;
        issue.continue &&= undefined;
      }
    }
    return this.length;
  };
}

/** zod 3 has one list of issues, and tracks the verdict apart from it. */
function forZod3(owner: object): Interception {
  const wrap: Interception["wrap"] =
    (parse) => (input: { parent: { common: { issues: ZodIssue[] } } }) => {
      input.parent.common.issues.push = pushingFirst(false);
      return parse(input, undefined);
    };
  return { owner, name: "_parseSync", wrap };
}

function forValibot(schema: StandardSchemaV1): Interception[] {
  const wrap: Interception["wrap"] =
    (run) => (dataset: unknown, config: { abortEarly?: boolean }) =>
      run(dataset, config.abortEarly ? config : { ...config, abortEarly: true });
  const parts = "~run" in schema ? [schema] : wrappedParts(schema);
  // Such a fallback would get only the items before the first issue.
  if (parts.some(hasReadingFallback)) return [];
  const owners = parts.filter(
    (part) => part === schema || "item" in part || "value" in part || "rest" in part,
  );
  return owners.map((owner) => ({ owner, name: "~run", wrap }));
}

/** `toStandardJsonSchema` hides the valibot schema, and shows its parts only during a conversion. */
function wrappedParts(schema: StandardSchemaV1): object[] {
  const parts = new Set<object>();
  const overrideSchema = ({ valibotSchema: part }: { valibotSchema: object }): void => {
    parts.add(part);
  };
  const { jsonSchema } = schema["~standard"] as Partial<StandardJSONSchemaV1.Props>;
  const options = { target: "draft-07", libraryOptions: { errorMode: "ignore", overrideSchema } };
  try {
    jsonSchema?.input(options);
    jsonSchema?.output(options);
  } catch {
    // A schema without a JSON Schema still validates.
  }
  return [...parts];
}

interface Traversal {
  readonly errors: { add: unknown };
  queueMorphs: (morphs: unknown) => void;
}

/** arktype queues all morphs and defaults before it applies the first, with 300 bytes for each. */
const morphCost = 7;

/** An error that reaches the traversal's list is final, because a union's branches have their own. */
function forArktype(owner: object, valuesMax: number): Interception {
  const wrap: Interception["wrap"] = (traverse, root) => (data: unknown, traversal: Traversal) => {
    // A recursive type arrives here again, and so does a morph that calls the schema and reads its errors.
    if (data !== root || Object.hasOwn(traversal, "queueMorphs")) return traverse(data, traversal);
    const budget = new ValueBudget(valuesMax);
    const queueMorphs = traversal.queueMorphs.bind(traversal);
    traversal.queueMorphs = (morphs) => {
      budget.spend(morphCost);
      queueMorphs(morphs);
    };
    traversal.errors.add = (error: StandardSchemaV1.Issue): never => {
      throw new Stop([error]);
    };
    return traverse(data, traversal);
  };
  return { owner, name: "traverseApply", wrap };
}
