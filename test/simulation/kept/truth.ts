/** Truth: what each follower has to know, as only the simulation can see it. */
import type { ReadyOutput } from "../../../src/protocol/kept/kept-protocol.ts";
import { type CaseKind, checkKey } from "./key-truth.ts";
import type { Program } from "./program.ts";
import type { SentValue, ServedValue } from "./values.ts";

/** What was reachable when a program began to follow. */
interface Promised {
  readonly changeCount: number;
  readonly senders: ReadonlyMap<Program, ReadonlyMap<string, ServedValue>>;
}

export class Truth {
  /** Grows whenever a program or a connection comes or goes. */
  changeCount = 0;
  /** When the last faults had healed. */
  calmSinceMs = 0;
  /** How many cases of each kind were judged. */
  readonly counts = new Map<CaseKind, number>();
  readonly #isDurable: boolean;
  #promised = new WeakMap<Program, Promised>();

  constructor(isDurable: boolean) {
    this.#isDurable = isDurable;
  }

  count(kind: CaseKind): void {
    this.counts.set(kind, (this.counts.get(kind) ?? 0) + 1);
  }

  /** The programs that hear each other, over others if need be. */
  reachedFrom(program: Program): Set<Program> {
    const reached = new Set([program]);
    for (const { ports } of reached) {
      for (const port of ports) {
        if (port.isCut) continue;
        for (const other of port.network.ports) {
          if (!other.isCut && !other.program.isStopped) reached.add(other.program);
        }
      }
    }
    return reached;
  }

  followed(follower: Program): void {
    const reached = [...this.reachedFrom(follower)];
    if (!reached.every(isSettled)) return;
    const senders = new Map(reached.map((each) => [each, new Map(each.sender.served)]));
    this.#promised.set(follower, { changeCount: this.changeCount, senders });
  }

  /** @throws {Error} if a value is missing that was kept and reachable all the time. */
  becameReady(follower: Program, { isSure, missing }: ReadyOutput): void {
    const promised = this.#promised.get(follower);
    if (promised?.changeCount !== this.changeCount || !isSure || missing.length > 0) return;
    this.count("ready");
    for (const [{ id, sender }, values] of promised.senders) {
      for (const [key, served] of values) {
        if (sender.served.get(key) !== served || follower.unreadablePartOf(served)) continue;
        const found = follower.subscriber?.view.all(key).find((each) => each.sender === id);
        if (found?.value === served.sent.number) continue;
        throw new Error(`${follower.id} is ready without ${served.sent.number} of ${id} ${key}`);
      }
    }
  }

  /** @throws {Error} if a follower does not know exactly what the senders that reach it keep. */
  checkAll(follower: Program, reached: ReadonlySet<Program>): void {
    this.checkGhosts(follower, reached);
    this.checkComplete(follower, reached);
  }

  /** @throws {Error} if a follower does not know all that the senders that reach it keep. */
  checkComplete(follower: Program, reached: ReadonlySet<Program>): void {
    for (const { id, sender } of reached) {
      for (const [key, served] of sender.served) {
        if (follower.unreadablePartOf(served) !== undefined) continue;
        const found = follower.subscriber?.view.all(key).find((each) => each.sender === id);
        const { number } = served.sent;
        if (found?.value === number && fitsMarks(served, found.stale?.reason)) continue;
        const state = found ? `${found.value} (${found.stale?.reason ?? "fresh"})` : "nothing";
        const wanted = `${number} (${served.isMarked ? "marked" : "fresh"})`;
        throw new Error(`${follower.id} has ${state} of ${id} ${key}, not ${wanted}`);
      }
    }
  }

  /** @throws {Error} if a follower has a fresh value that no sender that reaches it keeps. */
  checkGhosts({ id, subscriber }: Program, reached: ReadonlySet<Program>): void {
    const servedBy = new Map([...reached].map((each) => [each.id, each.sender.served]));
    for (const key of subscriber?.view.keys ?? []) {
      for (const { sender = "", value, isStale } of subscriber?.view.all(key) ?? []) {
        if (isStale || servedBy.get(sender)?.get(key)?.sent.number === value) continue;
        throw new Error(`${id} still has ${value} of ${sender} ${key}`);
      }
    }
  }

  /** Also judges each key's current value. Disputed ages must have had time to arrive. */
  checkSettled(followers: readonly Program[]): void {
    for (const follower of followers) {
      const { subscriber } = follower;
      if (subscriber === undefined) continue;
      const reached = this.reachedFrom(follower);
      this.checkAll(follower, reached);
      const common = {
        follower,
        subscriber,
        viewpoint: { subscribedMs: subscriber.subscribedMs, calmSinceMs: this.calmSinceMs },
        isDurable: this.#isDurable,
        count: (kind: CaseKind) => this.count(kind),
      };
      const reachedIds = new Set([...reached].map(({ id }) => id));
      for (const [key, live] of servedByKey(reached)) {
        const isWithdrawn = ({ sender }: ServedValue): boolean =>
          reachedIds.has(sender) && !live.some((each) => each.sender === sender);
        const held = subscriber.receipts.heldOf(key).filter(({ served }) => !isWithdrawn(served));
        checkKey({ ...common, key, reachedIds, live, held });
      }
    }
  }

  /** @throws {Error} unless this value is the current one of its key. */
  checkCurrent(follower: Program, { key, number }: SentValue, freshness: "fresh" | "stale"): void {
    const current = follower.subscriber?.view.current(key);
    if (current?.value === number && current.isStale === (freshness === "stale")) return;
    const state = current ? `${current.value} (${current.stale?.reason ?? "fresh"})` : "nothing";
    throw new Error(
      `${follower.id}, key ${key}: ${state} is current, not ${number} (${freshness})`,
    );
  }

  /** @throws {Error} if a follower still has a value of a program that has restarted. */
  checkEvicted({ id, subscriber }: Program, predecessor: Program): void {
    for (const key of predecessor.sender.served.keys()) {
      if (subscriber?.view.all(key).some(({ sender }) => sender === predecessor.id)) {
        throw new Error(`${id} still has key ${key} of ${predecessor.id}, which has restarted`);
      }
      this.count("evictions");
    }
  }
}

/** The reasons that depend on other values take longer to settle, so `checkKey` judges those. */
function fitsMarks(served: ServedValue, reason: string | undefined): boolean {
  if (reason === "replaced" || reason === "unreadable") return true;
  if (reason === "marked") return served.isMarked || served.wasReplaced;
  return reason === undefined && !served.isMarked;
}

function servedByKey(programs: Iterable<Program>): Map<string, ServedValue[]> {
  const byKey = new Map<string, ServedValue[]>();
  for (const { sender } of programs) {
    for (const [key, served] of sender.served) byKey.set(key, [...(byKey.get(key) ?? []), served]);
  }
  return byKey;
}

/** Whether each program here knows all its neighbours, and no others. */
function isSettled({ ports }: Program): boolean {
  return ports.every((port) => {
    if (port.isCut) return port.known.size === 0;
    const others = [...port.network.ports].filter((other) => other !== port && !other.isCut);
    return others.length === port.known.size && others.every(({ name }) => port.known.has(name));
  });
}
