/** The recent past of a network, in bounded memory. */
import { UsageError } from "plexo";
import type { LossEvent, MonitorEvent } from "plexo/monitor";
import { limits, Thinning } from "./limits.ts";
import { Pool } from "./pool.ts";
import { Programs } from "./programs.ts";
import { Rate } from "./rate.ts";
import { replay } from "./replay.ts";
import { Schemas } from "./schemas.ts";
import { type Resources, TypeHistory } from "./type-history.ts";

export interface HistoryOptions {
  /** The memory for messages, plots, keys and schemas. Default: 256 MiB; at least 1 MiB. */
  readonly bytesMax?: number | undefined;
}

const bytesMaxDefault = 256 * 2 ** 20;
const bytesMaxMin = 2 ** 20;
/** Each type can have this much, however many there are. */
const typeBytesMin = 32 * 1024;
/** An event that is at most this late does not mean that a clock has been set back. */
const disorderMsMax = 1_000;

/** Stores the events of a `Monitor` or of a recording. It reads no clock. */
export class History {
  readonly thinning: Thinning = new Thinning();
  readonly programs: Programs = new Programs(this.thinning);
  /** All messages but snapshots. */
  readonly rate: Rate = new Rate(4_096);
  readonly schemas: Schemas;
  readonly #types = new Map<string, TypeHistory>();
  readonly #losses: { readonly serial: number; readonly event: LossEvent }[] = [];
  readonly #resources: Resources;
  readonly #typesMax: number;
  #firstMs: number | undefined;
  #lastMs = -Infinity;
  /** The time that the last event was given, while that is far behind `#lastMs`. */
  #behindMs: number | undefined;
  #serial = 0;
  #version = 0;
  #lostCount = 0;
  #isClosed = false;

  /** @throws {UsageError} if `bytesMax` is too small. */
  constructor({ bytesMax = bytesMaxDefault }: HistoryOptions = {}) {
    if (!(Number.isFinite(bytesMax) && bytesMax >= bytesMaxMin)) {
      throw new UsageError(`a history of ${bytesMax} bytes, at least ${bytesMaxMin} needed`);
    }
    this.#typesMax = Math.min(limits.typesMax, bytesMax / typeBytesMin);
    this.schemas = new Schemas(0.07 * bytesMax);
    this.#resources = {
      pools: {
        messages: new Pool(0.5 * bytesMax),
        series: new Pool(0.3 * bytesMax),
        keys: new Pool(0.13 * bytesMax),
      },
      schemas: this.schemas,
      thinning: this.thinning,
      storedBytesMax: Math.min(limits.storedBytesMax, bytesMax / 16),
      onChange: () => {
        this.#version += 1;
      },
    };
  }

  /** The time of the first event; undefined before it. */
  get firstMs(): number | undefined {
    return this.#firstMs;
  }

  /** The time of the last event; undefined before the first. */
  get lastMs(): number | undefined {
    return this.#firstMs === undefined ? undefined : this.#lastMs;
  }

  /** Increases when a type, key, field, description, status or program appears or changes. */
  get version(): number {
    return this.#version;
  }

  get lostCount(): number {
    return this.#lostCount;
  }

  get losses(): readonly LossEvent[] {
    return this.#losses.map(({ event }) => event);
  }

  /** The memory in use, with estimates for JavaScript objects. */
  get bytes(): number {
    const { pools, schemas } = this.#resources;
    return pools.messages.bytes + pools.series.bytes + pools.keys.bytes + schemas.bytes;
  }

  get types(): ReadonlyMap<string, TypeHistory> {
    return this.#types;
  }

  /** Stores an event, and copies its payload. Its time is changed if it would go back. */
  add(given: MonitorEvent): void {
    if (this.#isClosed) return;
    const timeMs = this.#timeOf(given.timeMs);
    const event = timeMs === given.timeMs ? given : { ...given, timeMs };
    this.#firstMs ??= event.timeMs;
    this.#lastMs = event.timeMs;
    this.#serial += 1;
    const serial = this.#serial;
    switch (event.kind) {
      case "message":
        if (event.role !== "snapshot") this.rate.add(event.timeMs);
        this.#typeOf(event.topic)?.addMessage(event, serial);
        break;
      case "status":
        this.#types.get(event.topic)?.addStatus(event, serial);
        break;
      case "type":
        this.#typeOf(event.topic)?.describe(event, serial);
        break;
      case "program":
        this.programs.add(event, serial);
        this.#version += 1;
        break;
      case "loss":
        this.#addLoss(event, serial);
        break;
      default:
        event satisfies never;
    }
    const { pools } = this.#resources;
    pools.messages.enforce();
    pools.series.enforce();
    pools.keys.enforce();
  }

  /**
   * Resolves when the codec libraries that are needed so far have loaded, and the messages that
   * waited for them are plotted. A reader of a recording awaits it now and then, and at the end.
   */
  async settled(): Promise<void> {
    // The first round may choose a schema for a hidden sender, and so start to load a decoder.
    for (const type of this.#types.values()) type.catchUp(this.#lastMs);
    await this.#resources.schemas.settled();
    for (const type of this.#types.values()) type.catchUp(this.#lastMs);
  }

  /**
   * Yields the events from `fromMs` to `toMs`, both included, in time order. It begins with the
   * programs, types and kept values of `fromMs`. Messages that the history has dropped or truncated
   * appear as losses with the reason `history-limit`. Do not change the payloads.
   */
  events(fromMs: number, toMs: number): Generator<MonitorEvent> {
    const { programs } = this;
    const types = [...this.#types.values()];
    const parts = { types, programs, losses: this.#losses, lastSerial: this.#serial };
    return replay(parts, { fromMs: Math.max(fromMs, this.#firstMs ?? 0), toMs });
  }

  /** Ignores further events. What is stored stays readable. */
  close(): void {
    this.#isClosed = true;
  }

  /** After a clock has been set back, the events continue from the last time, at their distances. */
  #timeOf(givenMs: number): number {
    if (!Number.isFinite(givenMs)) return this.lastMs ?? 0;
    const beforeMs = this.#behindMs ?? givenMs;
    this.#behindMs = givenMs < this.#lastMs - disorderMsMax ? givenMs : undefined;
    if (this.#behindMs === undefined) return Math.max(givenMs, this.#lastMs);
    return this.#lastMs + Math.max(0, givenMs - beforeMs);
  }

  #typeOf(topic: string): TypeHistory | undefined {
    let type = this.#types.get(topic);
    if (type !== undefined) return type;
    if (this.#types.size >= this.#typesMax) {
      this.thinning.note("types", topic);
      return undefined;
    }
    type = new TypeHistory(topic, this.#resources);
    this.#types.set(topic, type);
    return type;
  }

  #addLoss(event: LossEvent, serial: number): void {
    this.#lostCount += event.count;
    if (this.#losses.push({ serial, event }) <= limits.lossesMax) return;
    this.#losses.shift();
    this.thinning.note("losses");
  }
}
