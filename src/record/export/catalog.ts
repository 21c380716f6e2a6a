/** The program names, and how senders keep their types. They may follow the messages that need them, so it reads ahead. */

import type { MonitorEvent, ProgramEvent } from "../../inspect/monitor/events.ts";
import { obtain } from "../../util/collections/obtain.ts";
import { isGone } from "../moment.ts";
import { UniqueNames } from "./names.ts";

/** A program that has crashed is reported as gone some seconds after its successor has started. */
const overlapMs = 10_000;

type Id = string | undefined;

interface Program {
  /** When the recorder first saw it; infinite while only its late readings are known. */
  firstMs: number;
  /** The numbers of its first event, and of its last message that is no snapshot. */
  readonly firstAt: number;
  lastAt: number;
  event: ProgramEvent | undefined;
  /** Whether it started while the recorder ran, and the times of its first and last message. */
  hasJoined?: boolean;
  sent?: [firstMs: number, lastMs: number];
}

/** One sender of one type. */
interface Entry {
  readonly program: Program;
  isKept: boolean;
  keyField?: string | undefined;
  /** The keys of its first 1,000 snapshot values, by sequence number. */
  keys?: Map<number | undefined, string>;
}

export class Catalog {
  readonly durableTopics: Set<string> = new Set();
  readonly #entries = new Map<string, Map<Id, Entry>>();
  readonly #programs = new Map<Id, Program>();
  #eventCount = 0;

  /** Returns true if a sender is new, so that its description may follow. */
  add(event: MonitorEvent): boolean {
    this.#eventCount += 1;
    if (event.kind === "program") {
      // A client has a new id after a restart of its server, and with 0.6 after any outage. Its
      // queued readings precede the end of its old id.
      const seenMs = event.isBackdated ? Infinity : event.timeMs;
      const program = this.#programOf(event.id, seenMs);
      if (program.firstMs === Infinity) program.firstMs = seenMs;
      if (!(isGone(event) && program.event && isGone(program.event))) program.event = event;
      program.hasJoined ??= event.status === "joined";
    }
    if (event.kind !== "message" && event.kind !== "type" && event.kind !== "status") return false;
    const known = this.entryOf(event.topic, event.sender);
    const entry: Entry = known ?? {
      program: this.#programOf(event.sender, event.timeMs),
      isKept: false,
    };
    if (!known) obtain(this.#entries, event.topic, () => new Map()).set(event.sender, entry);
    if (event.kind === "type") {
      if (event.kept?.isDurable) this.durableTopics.add(event.topic);
      entry.keyField ??= event.kept?.keyField;
      entry.isKept ||= event.kept !== undefined && event.sender !== undefined;
    } else if (event.kind === "status" || event.role === "snapshot") entry.isKept = true;
    else entry.program.lastAt = this.#eventCount;
    if (event.kind !== "message") return !known;
    (entry.program.sent ??= [event.timeMs, 0])[1] = event.timeMs;
    if (event.key !== undefined && (entry.keys ??= new Map()).size < 1_000)
      if (event.role === "snapshot") entry.keys.set(event.sequence, event.key);
    return !known;
  }

  entryOf(topic: string, sender: Id): Entry | undefined {
    return this.#entries.get(topic)?.get(sender);
  }

  programOf(id: Id): ProgramEvent | undefined {
    return this.#programs.get(id)?.event;
  }

  /** Whether a program has run only to send one reading, as from cron. */
  isOneShot(id: string): boolean {
    const { hasJoined, sent } = this.#programs.get(id) ?? {};
    return hasJoined === true && sent !== undefined && Math.abs(sent[1] - sent[0]) < 500;
  }

  /** Whether a program had ended when another one started. */
  precedes(oneId: string, otherId: string): boolean {
    const [one, other] = [this.#programs.get(oneId), this.#programs.get(otherId)];
    if (one?.event === undefined || other === undefined || !isGone(one.event)) return false;
    const endMs = one.event.timeMs - (one.event.status === "silent" ? overlapMs : 0);
    return one.lastAt < other.firstAt && endMs <= other.firstMs;
  }

  #programOf(id: Id, firstMs: number): Program {
    const firstAt = this.#eventCount;
    return obtain(this.#programs, id, () => ({ firstMs, firstAt, lastAt: 0, event: undefined }));
  }
}

/** What one pass takes from a catalog that may still be incomplete. */
export class Senders {
  readonly catalog: Catalog;
  readonly #joinsRestarts: boolean;
  readonly #names = new Map<string, string>();
  readonly #uniqueNames = new UniqueNames();
  /** By name and host, the programs that have no successor yet. */
  readonly #latest = new Map<string, Set<string>>();
  /** For each answer, a test of whether it still holds. */
  readonly #answers = new Map<string, () => boolean>();

  constructor(catalog: Catalog, joinsRestarts: boolean) {
    this.catalog = catalog;
    this.#joinsRestarts = joinsRestarts;
  }

  /** True if the catalog has learned something too late, so that the pass must be repeated. */
  get areOutdated(): boolean {
    return [...this.#answers.values()].some((holds) => !holds());
  }

  isKept(topic: string, sender: Id): boolean {
    const read = (): boolean => this.catalog.entryOf(topic, sender)?.isKept === true;
    return this.#ask(`kept ${sender} ${topic}`, read);
  }

  isDurable(topic: string): boolean {
    return this.#ask(`durable ${topic}`, () => this.catalog.durableTopics.has(topic));
  }

  /** Returns the program's name, with a number if another program has it, or else the id. */
  nameOf(id: Id): string | null {
    if (id === undefined) return null;
    return obtain(this.#names, id, () => {
      const name = this.#ask(`name ${id}`, () => this.catalog.programOf(id)?.name);
      return name ? (this.#inheritedName(id, name) ?? this.#uniqueNames.take(name)) : id;
    });
  }

  /** A restarted program continues the series of its predecessor, unless several could be that. */
  #inheritedName(id: string, name: string): string | undefined {
    if (!this.#joinsRestarts) return undefined;
    const place = JSON.stringify([name, this.catalog.programOf(id)?.host]);
    const latest = obtain(this.#latest, place, () => new Set());
    const ended = [...latest].filter((other) => this.catalog.precedes(other, id));
    for (const other of ended) latest.delete(other);
    latest.add(id);
    const [only] = ended;
    if (only === undefined || ended.length > 1) return undefined;
    // A silent program may return.
    this.#ask(`end ${only}`, () => this.catalog.precedes(only, id));
    return this.#names.get(only);
  }

  #ask<Answer>(question: string, read: () => Answer): Answer {
    const answer = read();
    if (!this.#answers.has(question)) this.#answers.set(question, () => read() === answer);
    return answer;
  }
}
