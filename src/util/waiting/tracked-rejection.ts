import { checkStackRoom } from "./stack-room.ts";

/** A rejected promise that is safe to ignore, and that tracks whether a caller has handled it. */
export class TrackedRejection extends Promise<never> {
  readonly cause: unknown;
  #isHandled = false;

  /**
   * @param delay The promise rejects only after this one has resolved.
   * @throws {RangeError} if the call stack is almost full, as in a long chain of reactants.
   */
  constructor(cause: unknown, delay?: Promise<void>) {
    // A stack overflow inside the executor would reject the promise before it has a handler, which
    // ends the process. So trigger any overflow before the promise exists.
    checkStackRoom();
    let reject: (cause: unknown) => void = () => {};
    super((_, rejectIt) => {
      reject = rejectIt;
    });
    this.cause = cause;
    // Prevents an unhandled rejection, which would end the process.
    super.then(undefined, () => {});
    if (delay) void delay.then(() => reject(cause));
    else reject(cause);
  }

  /** `then` and `catch` return a plain promise. */
  static override get [Symbol.species](): PromiseConstructor {
    return Promise;
  }

  /** True once a caller has awaited or caught the promise. */
  get isHandled(): boolean {
    return this.#isHandled;
  }

  /** `await` and `catch` both call `then`, so this sees every consumer. */
  // oxlint-disable-next-line unicorn/no-thenable -- it is a promise
  override then<Value = never, Other = never>(
    resolved?: ((value: never) => Value | PromiseLike<Value>) | null,
    rejected?: ((cause: unknown) => Other | PromiseLike<Other>) | null,
  ): Promise<Value | Other> {
    this.#isHandled = true;
    return super.then(resolved, rejected);
  }
}
