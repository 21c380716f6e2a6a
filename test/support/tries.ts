/** How many random values a property is tried with. */
import process from "node:process";

/** `npm test` runs after each change, so it tries fewer values. All other runs try all of them. */
const isBrief = process.env["npm_lifecycle_event"] === "test";

/** `count`, or a fifth of it in a brief run. */
export function tries(count: number): number {
  return isBrief ? Math.ceil(count / 5) : count;
}
