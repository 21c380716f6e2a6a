/**
 * Tells a connection why a message that it has delivered must wait. The promise of backpressure does
 * not show that, because each layer joins it with others.
 */
import type { Impulse } from "./impulse.ts";

export interface Obstacle {
  /** A handler of this topic is full, here or further along the path. Other topics may pass. */
  isHandler: boolean;
  /** A link is busy. Nothing may pass, because the message moves on soon. */
  isLink: boolean;
  /** Called when `isHandler` becomes true later. */
  becameHandler: (() => void) | undefined;
}

const obstacles = new WeakMap<Impulse, Obstacle>();

export function obstacleOf(impulse: Impulse): Obstacle | undefined {
  return obstacles.get(impulse);
}

/** Does nothing for a message of this process, whose sender waits in `transmit`. */
export function noteObstacle(impulse: Impulse, kind: "handler" | "link"): void {
  if (impulse.source === undefined) return;
  let obstacle = obstacles.get(impulse);
  if (obstacle === undefined) {
    obstacle = { isHandler: false, isLink: false, becameHandler: undefined };
    obstacles.set(impulse, obstacle);
  }
  if (kind === "link") obstacle.isLink = true;
  else {
    obstacle.isHandler = true;
    obstacle.becameHandler?.();
  }
}
