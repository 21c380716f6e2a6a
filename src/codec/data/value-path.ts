/** Tracks the path within a value for error messages, and limits the nesting depth and the number of values. */

import { CodecError } from "../../util/errors.ts";
import { reasonOf } from "../../util/text/failure-reason.ts";
import { ValueBudget } from "../../util/value-budget.ts";
import { pointerOf, type ValidationFailure, validationError } from "./validation-error.ts";

export class ValuePath {
  /** The field names and element indexes from the root to the current position. */
  readonly path: (string | number)[] = [];
  /** Only decoders spend it. */
  readonly budget: ValueBudget;
  readonly #depthMax: number;
  #depth = 0;

  constructor(depthMax: number, valuesMax?: number) {
    this.budget = new ValueBudget(valuesMax);
    this.#depthMax = depthMax;
  }

  enter(key: string | number): void {
    this.path.push(key);
  }

  leave(): void {
    this.path.pop();
  }

  /**
   * Prepends a key while an error propagates. For hot code, where `enter` and `leave` would cost
   * too much.
   */
  prepend(key: string | number): void {
    this.path.unshift(key);
  }

  /**
   * Runs `act` one level deeper. If it throws, the path is kept for the error message.
   * @throws {CodecError} if this is too deep.
   */
  deeper<T>(act: () => T): T {
    this.descend();
    const result = act();
    this.ascend();
    return result;
  }

  /**
   * Goes one level deeper, until `ascend`. For hot code, where a closure for each level would cost
   * too much.
   * @throws {CodecError} if this is too deep.
   */
  descend(): void {
    if (this.#depth === this.#depthMax) {
      throw new CodecError(`nested more than ${this.#depthMax} levels (depthMax)`);
    }
    this.#depth += 1;
  }

  ascend(): void {
    this.#depth -= 1;
  }

  /** Wraps `cause` in an error that names the current path. */
  error(subject: ValidationFailure["subject"], cause: unknown): CodecError {
    const pointer = pointerOf(this.path);
    return validationError({ subject, pointer, reason: reasonOf(cause), cause });
  }
}
