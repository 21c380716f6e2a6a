import { checkStackRoom } from "./stack-room.ts";

/** Refusal: a rejected promise that may be ignored, and knows whether it was. */
export class Refusal extends Promise<never> {
  readonly cause: unknown;
  #isHeard = false;

  /** @throws {RangeError} if the call stack is almost full, as in a long chain of reactants. */
  constructor(cause: unknown) {
    // An overflow inside the executor would reject the promise before it has a handler, and that ends
    // the process. So the overflow has to happen before the promise exists.
    checkStackRoom();
    let reject: (cause: unknown) => void = () => {};
    super((_, rejectIt) => {
      reject = rejectIt;
    });
    this.cause = cause;
    // Otherwise the process would end if nobody awaits it.
    super.then(undefined, () => {});
    reject(cause);
  }

  /** `then` and `catch` return a plain promise. */
  static override get [Symbol.species](): PromiseConstructor {
    return Promise;
  }

  /** True once somebody has awaited or caught it. */
  get isHeard(): boolean {
    return this.#isHeard;
  }

  /** `await` and `catch` both call `then`, so this sees every consumer. */
  // oxlint-disable-next-line unicorn/no-thenable -- it is a promise
  override then<Value = never, Other = never>(
    resolved?: ((value: never) => Value | PromiseLike<Value>) | null,
    rejected?: ((cause: unknown) => Other | PromiseLike<Other>) | null,
  ): Promise<Value | Other> {
    this.#isHeard = true;
    return super.then(resolved, rejected);
  }
}
