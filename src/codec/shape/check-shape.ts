/** Checks an argument that must be a shape. */

import { wrongArgument } from "../../util/checks/arguments.ts";
import type { Shape } from "../shape.ts";
import { scalarNames } from "./scalar.ts";

/** @throws {UsageError} if `shape` is not a shape. */
export function checkShape(shape: Shape, what: string): void {
  if (typeof shape === "string" ? scalarNames.includes(shape) : shape?.making !== undefined) return;
  const expected = `a shape: ${scalarNames.join(", ")}, or what dataClass, listOf … return`;
  throw wrongArgument(what, shape, expected);
}
