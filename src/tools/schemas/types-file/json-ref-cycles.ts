/** Removes cycles of `$ref` that lead back to a schema without descending into the value. */
import type { Part, Rules } from "./json-rules.ts";

/**
 * Removes the references by which a schema applies to the same value again. Such a cycle is
 * meaningless: it overflows the stack of a validator, when compiling or validating, and is not a
 * valid type.
 */
export function cutLoops(all: readonly Rules[]): void {
  const states = new Map<Rules, "entered" | "left">();
  for (const start of all) {
    // Not recursive, because a chain of references can have any length.
    const path: { rules: Rules; next: Part[] }[] = [];
    const enter = (rules: Rules): void => {
      states.set(rules, "entered");
      path.push({ rules, next: partsForSameValue(rules) });
    };
    if (!states.has(start)) enter(start);
    for (let step = path.at(-1); step !== undefined; step = path.at(-1)) {
      const next = step.next.pop();
      if (next === undefined) {
        states.set(step.rules, "left");
        path.pop();
      } else if (typeof next === "object" && !states.has(next)) enter(next);
      else if (typeof next === "object" && states.get(next) === "entered") {
        // The closing edge may be nesting, but every cycle has a reference. Cut the last reference,
        // and unwind the path behind it.
        const cut = path.findLastIndex(
          ({ rules }, at) => rules.target === (path[at + 1]?.rules ?? next),
        );
        for (const { rules } of path.splice(cut + 1)) states.delete(rules);
        delete path.at(-1)?.rules.target;
      }
    }
  }
}

function partsForSameValue({ keywords, conditions = [], target = true }: Rules): Part[] {
  const { allOf = [], anyOf = [] } = keywords;
  const branches = conditions.flatMap(({ test, met, unmet }) => [test, met, unmet]);
  return [target, ...allOf, ...anyOf, ...branches];
}
