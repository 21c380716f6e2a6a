/** Tracks the path within a shaped value for error messages, and limits the nesting depth. */

import type { CodecError } from "../../errors.ts";
import { describe } from "../../text/describe.ts";
import { type Misfit, misfitError, pointerOf } from "../data/misfit.ts";

export class Trail {
  readonly #subject: Misfit["subject"];
  readonly #depthMax: number;
  readonly #keys: (string | number)[] = [];

  constructor(subject: Misfit["subject"], depthMax: number) {
    this.#subject = subject;
    this.#depthMax = depthMax;
  }

  /** @throws {CodecError} if that is too deep. */
  enter(key: string | number): void {
    if (this.#keys.length >= this.#depthMax) {
      throw this.misfit(`nested more than ${this.#depthMax} levels (depthMax), or part of itself`);
    }
    this.#keys.push(key);
  }

  leave(): void {
    this.#keys.pop();
  }

  /** The error for a value of the wrong kind at this position. */
  wrong(value: unknown, wanted: string): CodecError {
    return this.misfit(`${describe(value)} is not ${wanted}`);
  }

  /** The error for the value at this position. */
  misfit(reason: string): CodecError {
    return misfitError({ subject: this.#subject, pointer: pointerOf(this.#keys), reason });
  }
}
