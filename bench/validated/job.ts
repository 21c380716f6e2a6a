import type { Figure } from "../side-by-side.ts";

export const kinds = ["plain", "kept"] as const;
export type Kind = (typeof kinds)[number];

/** What one process measures. */
export interface Job {
  readonly name: string;
  /** The sender's URL, and the receiver's if it differs. */
  readonly urls: readonly [string, string?];
  readonly peer?: "nats.js" | "MQTT.js";
  readonly rounds: number;
  readonly runMs: number;
}

export interface Measurement extends Figure {
  readonly kind: Kind;
}
