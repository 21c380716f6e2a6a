/** Passes `AskOptions.caller` to the handlers of this process, which may get a request only as bytes. */
import type { Impulse } from "../../core/impulse.ts";

/** Of the open requests. */
const callers = new Map<string, object>();

/** @returns A function that removes the entry. */
export function addCaller(request: Impulse, caller: object): () => void {
  const id = idOf(request);
  callers.set(id, caller);
  return () => void callers.delete(id);
}

export function callerOf(request: Impulse): object | undefined {
  return callers.size > 0 && request.source === undefined ? callers.get(idOf(request)) : undefined;
}

function idOf({ topic, label }: Impulse): string {
  return `${topic} ${label?.originHigh} ${label?.originLow} ${label?.sequence}`;
}
