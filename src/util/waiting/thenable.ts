/** Whether `value` is promise-like, which includes promises of other realms and libraries. */
export function isThenable(value: unknown): value is PromiseLike<unknown> {
  // Reading a property is safe on any value except undefined and null.
  return typeof (value as { then?: unknown } | null | undefined)?.then === "function";
}

export function isAsyncIterable(value: unknown): value is AsyncIterable<unknown> {
  return typeof value === "object" && value !== null && Symbol.asyncIterator in value;
}
