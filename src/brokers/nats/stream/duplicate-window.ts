/** A stream must remember the `idempotencyKey` of a result until the last attempt of its job. */
import { TransportError } from "../../../util/errors.ts";
import type { CompleteStreamOptions } from "./options.ts";

/** Covers the default retries of 156 s, and the attempts between them. */
export const duplicateWindowMsDefault = 300_000;

/** Undefined if the window outlasts the delays of all retries. */
export function shortWindowError(
  windowMs: number,
  { name, attemptsMax, retryDelaysMs }: CompleteStreamOptions,
): TransportError | undefined {
  const delaysMs = retryDelaysMs.slice(0, attemptsMax - 1);
  // The last delay repeats, perhaps for ever.
  const lastMs = delaysMs.at(-1) ?? 0;
  const repeatsMs = lastMs === 0 ? 0 : lastMs * (attemptsMax - 1 - delaysMs.length);
  const retriesMs = delaysMs.reduce((sum, each) => sum + each, repeatsMs);
  if (retriesMs < windowMs) return undefined;
  const remedy = Number.isFinite(retriesMs)
    ? `take ${retriesMs / 1_000} s; run: nats stream edit ${name} --dupe-window=${Math.ceil((2 * retriesMs) / 60_000)}m`
    : "have no end; set attemptsMax";
  return new TransportError(
    `the stream ${name} remembers an idempotencyKey for ${windowMs / 1_000} s, but the retries ${remedy}`,
  );
}
