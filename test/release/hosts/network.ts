/** Network: 5 hosts with 3 members each, and functions that wait for all of them. */
import type { Lan } from "../../services/interop/epgm/lan.ts";
import { Member } from "./members.ts";
import type { Line } from "./plan.ts";

const membersPerHost = 3;

/** Long, because 15 processes take their time on a busy machine. The actual times are measured. */
const patienceMs = 120_000;

export class Network implements AsyncDisposable {
  readonly members: Member[] = [];
  /** For each started member, the time until its first message arrived anywhere. */
  readonly firstHeardMs = new Map<string, number>();
  /** For each type that has moved, when the first and the last member learnt its new address. */
  readonly moves = new Map<string, { readonly firstMs: number; lastMs: number }>();
  readonly #lan: Lan;
  readonly #watchers = new Set<() => void>();
  #startCount = 0;

  constructor(lan: Lan) {
    this.#lan = lan;
  }

  /** Starts the members of these hosts in random order, with short pauses. */
  async start(hostNames: readonly string[]): Promise<void> {
    const places = hostNames.flatMap((hostName) =>
      Array.from({ length: membersPerHost }, (_, place) => ({ hostName, place })),
    );
    const shuffled = places
      .map((place) => ({ place, order: Math.random() }))
      .sort((left, right) => left.order - right.order);
    for (const { place } of shuffled) {
      this.#startOne(place.hostName, place.place);
      await pause(Math.random() * 200);
    }
  }

  #startOne(hostName: string, place: number): void {
    const host = this.#lan.host(hostName);
    const number = this.#lan.hosts.indexOf(host) * membersPerHost + place;
    const name = `${hostName}.${place}#${this.#startCount++}`;
    const settings = { name, number, interface: host.address };
    const member = new Member(host, settings, (line) => this.#heard(line));
    this.members.push(member);
  }

  /** Kills all members on a host at once. */
  async kill(hostName: string): Promise<void> {
    const killed = this.on([hostName]);
    for (const member of killed) this.members.splice(this.members.indexOf(member), 1);
    await Promise.all(killed.map((member) => member.kill()));
  }

  on(hostNames: readonly string[]): readonly Member[] {
    return this.members.filter(({ host }) => hostNames.includes(host.name));
  }

  /**
   * Resolves when all members have the same map, and each of them has heard exactly the others at some
   * time. On a busy machine a member may be missing again by then, because its heartbeats are late.
   */
  async agreed(members: readonly Member[] = this.members): Promise<void> {
    const met = new Set<Member>();
    await this.until("one map", () => {
      for (const member of members) if (member.state.peers === members.length - 1) met.add(member);
      return (
        met.size === members.length && new Set(members.map(({ state }) => state.map)).size === 1
      );
    });
  }

  /** Resolves when `count` types have a new address. */
  async moved(count: number): Promise<void> {
    await this.until(`a move of ${count} types`, () => this.moves.size >= count);
  }

  /** Resolves when `isDone` returns true, which is checked after each line of a member. */
  until(what: string, isDone: () => boolean): Promise<void> {
    return new Promise((resolve, reject) => {
      const settle = (act: () => void): void => {
        clearTimeout(timer);
        this.#watchers.delete(look);
        act();
      };
      const look = (): void => {
        if (isDone()) settle(resolve);
      };
      const timer = setTimeout(() => {
        const facts = this.members.map(({ description }) => description).join("\n");
        settle(() => reject(new Error(`there is not ${what} after ${patienceMs} ms:\n${facts}`)));
      }, patienceMs);
      this.#watchers.add(look);
      look();
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.members.map((member) => member[Symbol.asyncDispose]()));
  }

  #heard(line: Line): void {
    if (line.event === "first" && !this.firstHeardMs.has(line.sender)) {
      const { begunMs } = this.members.find(({ name }) => name === line.sender) ?? {};
      if (begunMs !== undefined) this.firstHeardMs.set(line.sender, line.atMs - begunMs);
    }
    if (line.event === "moved") {
      const move = this.moves.get(line.topic);
      if (move === undefined) {
        this.moves.set(line.topic, { firstMs: line.atMs, lastMs: line.atMs });
      } else {
        move.lastMs = Math.max(move.lastMs, line.atMs);
      }
    }
    for (const watcher of this.#watchers) watcher();
  }
}

export function pause(durationMs: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, durationMs));
}
