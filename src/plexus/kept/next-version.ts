/** Gives the kept values that this process sends their versions; see `protocol/kept/version.ts`. */

let lastMs = 0;
let countInMs = 0;

/** The time in microseconds since 1970. Values of the same millisecond stay in order. */
export function nextVersion(): number {
  const nowMs = Date.now();
  countInMs = nowMs === lastMs ? countInMs + 1 : 0;
  lastMs = nowMs;
  return nowMs * 1_000 + countInMs;
}
