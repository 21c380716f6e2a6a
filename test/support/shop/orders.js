/** How often the job of an order fails in a stage, before it succeeds. */
export function failuresOf(stage, id) {
  if (id % 50 === 7) return 1;
  if (id % 300 === (stage === "billing" ? 11 : 12)) return Number.POSITIVE_INFINITY;
  return id % 300 === (stage === "billing" ? 13 : 14) ? "permanent" : 0;
}

/** Most jobs are quick, so that their durations say nothing of the next one. */
export function durationMsOf(id) {
  if (id % 400 >= 397) return 1_200;
  return id % 20 === 0 ? 20 : 0;
}
