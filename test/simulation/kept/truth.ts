/** Truth: what each follower has to know, as only the simulation can see it. */
import type { ReadyOutput } from "../../../src/protocol/kept/kept-protocol.ts";
import type { Program } from "./program.ts";

/** What was reachable when a program began to follow. */
interface Promised {
  readonly changeCount: number;
  readonly senders: ReadonlyMap<Program, ReadonlyMap<string, number>>;
}

export class Truth {
  /** Grows whenever a program or a connection comes or goes. */
  changeCount = 0;
  readyChecks = 0;
  #promised = new WeakMap<Program, Promised>();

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
    const senders = new Map(reached.map((each) => [each, new Map(each.kept)]));
    this.#promised.set(follower, { changeCount: this.changeCount, senders });
  }

  /** @throws {Error} if a value is missing that was kept and reachable all the time. */
  becameReady(follower: Program, { isSure, missing }: ReadyOutput): void {
    const promised = this.#promised.get(follower);
    if (promised?.changeCount !== this.changeCount || !isSure || missing.length > 0) return;
    this.readyChecks += 1;
    for (const [sender, values] of promised.senders) {
      for (const [key, value] of values) {
        if (sender.kept.get(key) !== value) continue;
        const found = follower.view?.all(key).find((each) => each.sender === sender.id)?.value;
        if (found === value) continue;
        throw new Error(`${follower.id} is ready without ${value} of ${sender.id} ${key}`);
      }
    }
  }

  /** @throws {Error} if a follower does not know exactly what the senders that reach it keep. */
  checkAll(follower: Program, reached: ReadonlySet<Program>): void {
    let missingCount = -this.checkGhosts(follower, reached);
    for (const { kept } of reached) missingCount += kept.size;
    // Marked values are stale, so they are not counted, and are compared one by one.
    if (missingCount !== 0) this.checkComplete(follower, reached);
  }

  /** @throws {Error} if a follower does not know all that the senders that reach it keep. */
  checkComplete({ id, view }: Program, reached: ReadonlySet<Program>): void {
    for (const sender of reached) {
      for (const [key, value] of sender.kept) {
        const found = view?.all(key).find((each) => each.sender === sender.id);
        const reason = sender.marked.has(key) ? "marked" : undefined;
        if (found?.value === value && found.stale?.reason === reason) continue;
        const state = found ? `${found.value} (${found.stale?.reason ?? "fresh"})` : "nothing";
        throw new Error(
          `${id} has ${state} of ${sender.id} ${key}, not ${value} (${reason ?? "fresh"})`,
        );
      }
    }
  }

  /**
   * Returns how many values a follower relies on.
   * @throws {Error} if no sender that reaches it keeps one of them.
   */
  checkGhosts({ id, view }: Program, reached: ReadonlySet<Program>): number {
    const keptBy = new Map([...reached].map((each) => [each.id, each.kept]));
    let count = 0;
    for (const key of view?.keys ?? []) {
      for (const { sender = "", value, isStale } of view?.all(key) ?? []) {
        if (isStale) continue;
        if (keptBy.get(sender)?.get(key) !== value) {
          throw new Error(`${id} still has ${value} of ${sender} ${key}`);
        }
        count += 1;
      }
    }
    return count;
  }
}

/** Whether each program here knows all its neighbours, and no others. */
function isSettled({ ports }: Program): boolean {
  return ports.every((port) => {
    if (port.isCut) return port.known.size === 0;
    const others = [...port.network.ports].filter((other) => other !== port && !other.isCut);
    return others.length === port.known.size && others.every(({ name }) => port.known.has(name));
  });
}
