/** Reports the programs that appear and go. */

import type { StateSource } from "../../core/state.ts";
import { systemClock } from "../../io/clock.ts";
import { type Description, keyOf, type NodeDescription } from "../../plexus/network/description.ts";
import type { EventQueue } from "./event-queue.ts";
import type { ProgramEvent } from "./events.ts";

/** The name of a sender whose timestamps are those of a recording. */
export function replayNameOf(name: string | undefined): string {
  return name === undefined ? "replay" : `${name} (replay)`;
}

const replayName = /^replay$| \(replay\)$/;
const startsMax = 10_000;

/** A program's wall clock, which it read at `localMs` by the monotonic clock here, or earlier. */
interface ClockReading {
  readonly wallClockMs: number;
  readonly localMs: number;
}

interface Start {
  /** When the program started, at the latest, by the monotonic clock. */
  readonly startMs: number;
  readonly isReplay: boolean;
  readonly firstClock: ClockReading | undefined;
}

export class Programs {
  readonly #queue: EventQueue;
  readonly #wasRunning: (node: NodeDescription) => boolean;
  /** The programs that are online. The state limits their number. */
  readonly #online = new Map<string, NodeDescription>();
  readonly #reported = new WeakSet<Description>();
  readonly #starts = new Map<string, Start>();

  /** @param wasRunning Whether a program that appears now was there before the monitor. */
  constructor(queue: EventQueue, wasRunning: (node: NodeDescription) => boolean) {
    this.#queue = queue;
    this.#wasRunning = wasRunning;
  }

  hasAll(ids: Iterable<string>): boolean {
    for (const id of ids) if (!this.#online.has(id)) return false;
    return true;
  }

  /** Whether a program is online, and has announced all its schemas. */
  isDescribed(id: string | undefined): boolean {
    const node = id === undefined ? undefined : this.#online.get(id);
    return node !== undefined && node.isPartial !== true;
  }

  /** How long ago a program started, even if it has gone since. */
  uptimeOf(id: string): number | undefined {
    const startMs = this.#starts.get(id)?.startMs;
    return startMs === undefined ? undefined : systemClock.nowMs() - startMs;
  }

  /** The clock in the first description that has arrived from a program. */
  firstClockOf(id: string): ClockReading | undefined {
    return this.#starts.get(id)?.firstClock;
  }

  /** Undefined if the program has not described itself. */
  isReplay(id: string): boolean | undefined {
    return this.#starts.get(id)?.isReplay;
  }

  /** @param only The programs that may have changed. Default: all. */
  compare(source: StateSource<Description>, only?: ReadonlySet<string>): void {
    const gone = new Set(only ?? this.#online.keys());
    const entries = only
      ? [...only].flatMap((id) => source.find?.(keyOf.node, id) ?? [])
      : source.all(keyOf.node);
    for (const { value: node, sender: id, stale, keptAtMs } of entries) {
      if (node.kind !== "node" || id === undefined) continue;
      gone.delete(id);
      const wasReported = this.#reported.has(node);
      this.#reported.add(node);
      if (!wasReported) this.#addStart(id, node, keptAtMs);
      // Its earlier description may have been partial.
      if (this.#online.has(id)) this.#online.set(id, node);
      // A program may already have closed when its description is processed.
      if (!this.#online.has(id) && (stale === undefined || !wasReported)) {
        this.#online.set(id, node);
        this.#report(id, node, !wasReported && this.#wasRunning(node) ? "running" : "joined");
      }
      if (stale !== undefined && this.#online.delete(id)) {
        this.#report(id, node, stale.reason === "closed" ? "closed" : "silent");
      }
    }
    // Any newer description replaces a stale one, perhaps before it was seen here.
    for (const id of gone) {
      const node = this.#online.get(id);
      if (node === undefined) continue;
      this.#online.delete(id);
      this.#report(id, node, source.hasClosed(id) ? "closed" : "silent");
    }
  }

  /** Reports the end of a program whose close notice will not arrive. */
  closed(id: string): void {
    const node = this.#online.get(id);
    this.#online.delete(id);
    if (node !== undefined) this.#report(id, node, "closed");
  }

  #addStart(id: string, node: NodeDescription, sentMs = systemClock.nowMs()): void {
    const { name, wallClockMs, clockMs = Number.POSITIVE_INFINITY } = node;
    const startMs = Math.min(sentMs - clockMs, this.#starts.get(id)?.startMs ?? sentMs);
    const clock = wallClockMs === undefined ? undefined : { wallClockMs, localMs: sentMs };
    const firstClock = this.#starts.get(id)?.firstClock ?? clock;
    this.#starts.set(id, { startMs, isReplay: replayName.test(name), firstClock });
    if (this.#starts.size <= startsMax + this.#online.size) return;
    for (const each of this.#starts.keys()) {
      if (each !== id && !this.#online.has(each)) this.#starts.delete(each);
    }
  }

  #report(id: string, { name, host }: NodeDescription, status: ProgramEvent["status"]): void {
    this.#queue.push({ kind: "program", timeMs: this.#queue.nowMs(), id, name, host, status });
  }
}
