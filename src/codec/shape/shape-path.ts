/** Tracks the path within a shaped value for error messages, and limits the nesting depth. */

import type { CodecError } from "../../util/errors.ts";
import { describe } from "../../util/text/describe-value.ts";
import { pointerOf, type ValidationFailure, validationError } from "../data/validation-error.ts";

export class ShapePath {
  readonly #subject: ValidationFailure["subject"];
  readonly #depthMax: number;
  readonly #keys: (string | number)[] = [];

  constructor(subject: ValidationFailure["subject"], depthMax: number) {
    this.#subject = subject;
    this.#depthMax = depthMax;
  }

  /** @throws {CodecError} if that is too deep. */
  enter(key: string | number): void {
    if (this.#keys.length >= this.#depthMax) {
      throw this.error(`nested more than ${this.#depthMax} levels (depthMax), or part of itself`);
    }
    this.#keys.push(key);
  }

  leave(): void {
    this.#keys.pop();
  }

  /** The error for a value of the wrong kind at this position. */
  typeError(value: unknown, wanted: string): CodecError {
    return this.error(`${describe(value)} is not ${wanted}`);
  }

  /** The error for the value at this position. */
  error(reason: string): CodecError {
    return validationError({ subject: this.#subject, pointer: pointerOf(this.#keys), reason });
  }
}
