/** Reports the members that a codec has omitted, in case the program has forgotten to declare them. */
import { encoding } from "../util/encoding-context.ts";
import { type Reporter, reportLater } from "./class-values.ts";

/** How many members of one type are reported. */
const namesMax = 100;

const reportedNames = new WeakMap<object, Set<unknown>>();

/**
 * Call it directly after encoding, and clear `encoding.undeclared` before. It reports each name once.
 * @param type The neuron or question whose codec has encoded the value.
 */
export function reportOmitted(type: object, topic: string, reporter: Reporter | undefined): void {
  const paths = encoding.undeclared;
  if (paths === undefined) return;
  const reported = reportedNames.get(type) ?? new Set();
  reportedNames.set(type, reported);
  const pointers: string[] = [];
  for (const path of paths) {
    if (reported.has(path.at(-1)) || reported.size === namesMax) continue;
    reported.add(path.at(-1));
    pointers.push(`/${path.join("/")}`);
  }
  if (pointers.length === 0) return;
  const message = `the schema does not declare ${pointers.join(", ")}, so it was not sent; declare it, or confirm with the codec option stripUndeclared: true`;
  reportLater({ kind: "undeclared-member", topic, message }, reporter);
}
