/** By role, the versions that the operator can run. The first one runs at the start. */
export const versions = {
  bridge: ["serve", "bridge"],
  "device-bridge": ["serve", "bridge"],
  controller: ["wide", "narrow"],
  tank: ["plain", "jams", "psi", "moved", "previous"],
  sensor: ["plain", "jams", "psi"],
  logger: ["record", "serve"],
  console: ["serve", "console"],
  gateway: ["serve", "bridge"],
  tool: ["ls", "why", "echo"],
  "tool-for-devices": ["echo"],
} as const satisfies Record<string, readonly string[]>;

/** The places `tank-a` and `tank-b` have the role `tank`. */
export function roleOf(place: string): string {
  return place.replace(/-(a|b|copy)$/, "");
}
