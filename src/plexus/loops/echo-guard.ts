/**
 * Detects messages that this process sent to a network and that come back without an id. It is
 * opt-in (`echoGuardMs`), because a sensor that repeats a value looks like an echo. Each copy sent
 * earns one credit, and each equal arrival spends one.
 */
import { evictOldest } from "../../util/collections/evict-oldest.ts";

// Batch eviction leaves at least 4,096. The oldest go first, and their echoes then pass as
// messages.
const payloadsMax = 4_400;

interface Credit {
  copies: number;
  untilMs: number;
}

/** When a copy was sent, and how long its echo is expected. */
interface Sending {
  readonly nowMs: number;
  readonly validMs: number;
}

export class EchoGuard {
  readonly #credits = new Map<string, Credit>();

  sent(topic: string, digest: number, { nowMs, validMs }: Sending): void {
    const key = keyOf(topic, digest);
    const known = this.#credits.get(key);
    const copies = known !== undefined && known.untilMs > nowMs ? known.copies + 1 : 1;
    this.#credits.delete(key);
    this.#credits.set(key, { copies, untilMs: nowMs + validMs });
    evictOldest(this.#credits, payloadsMax);
  }

  /** True if the arrival is the echo of a sent copy. That spends the copy's credit. */
  isEcho(topic: string, digest: number, nowMs: number): boolean {
    const key = keyOf(topic, digest);
    const credit = this.#credits.get(key);
    if (credit === undefined || credit.untilMs <= nowMs) return false;
    credit.copies -= 1;
    if (credit.copies === 0) this.#credits.delete(key);
    return true;
  }
}

function keyOf(topic: string, digest: number): string {
  return `${digest} ${topic}`;
}
