/** The values that the benchmarks of kept values use. */

export interface Reading {
  /** The key. */
  readonly tank: string;
  readonly note: string;
}

export const jsonBytes = 100;

/** Returns values with different keys, each of 100 bytes as JSON. */
export function readingsOf(count: number): readonly Reading[] {
  return Array.from({ length: count }, (_, index) => {
    const reading = { tank: `tank${index}`, note: "" };
    return { ...reading, note: "x".repeat(jsonBytes - JSON.stringify(reading).length) };
  });
}
