/**
 * Limits what decoding one message may allocate, in every format. A limit on bytes cannot do that:
 * one byte can describe an object of 60 bytes.
 */
import { checkCount } from "./checks/ranges.ts";
import { CodecError } from "./errors.ts";

export interface BudgetOptions {
  /**
   * How many values a received payload may have. A key counts as one value, an object, array or date
   * as four, and a byte array as ten. Default: 5,000,000, which fit a heap of 512 MB.
   */
  readonly valuesMax?: number | undefined;
}

/** Chosen so that a payload at the limit, and a validator's copy of it, fit a heap of 512 MB. */
export const valuesMaxDefault = 5_000_000;

/** What an object, an array or a date counts as. A number, a string or a key counts as one. */
export const objectCost = 4;
/** What a byte array counts as, without its content. */
export const bytesCost = 10;

export class ValueBudget {
  readonly valuesMax: number;
  spent = 0;

  constructor(valuesMax: number = valuesMaxDefault) {
    this.valuesMax = valuesMax;
  }

  /** Call it before allocating. @throws {CodecError} if the budget is exhausted. */
  spend(count: number): void {
    this.spent += count;
    if (this.spent > this.valuesMax) throw tooManyValues(this.valuesMax);
  }
}

/** @throws {UsageError} if `valuesMax` is not a positive integer, or infinite. */
export function valuesMaxOf(options: BudgetOptions): number {
  return checkCount("valuesMax", options.valuesMax ?? valuesMaxDefault);
}

export function tooManyValues(valuesMax: number): CodecError {
  const reason = `more than ${valuesMax} values (valuesMax); send it in parts, or as bytes`;
  return new CodecError(`the payload has ${reason}`, {
    details: { subject: "payload", pointer: "", reason },
  });
}
