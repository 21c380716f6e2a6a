/** Writes events into one file after another, each of which can be read alone. */

import type { Wait } from "../../../util/waiting/wait.ts";
import type { MonitorEvent, StatusEvent } from "../../monitor/events.ts";
import type { RecordingFile } from "../file/types.ts";
import { createRecordingFile } from "../file/writer.ts";
import { keptIdOf, Moment, withdrawalOf } from "../moment.ts";
import type { Destination } from "./destination.ts";
import type { Settings } from "./options.ts";

interface Part {
  readonly file: RecordingFile;
  /** When the next part is due. Undefined until the first event. */
  endMs: number | undefined;
  bytesMax: number;
}

/** This share of a part stays free, for errors in the estimate of its size. */
const slack = 0.02;

/** Calls must not overlap: a returned promise has to settle before the next call. */
export class PartWriter {
  /** The current or last file. */
  path: string | undefined;
  partCount = 0;
  messageCount = 0;
  lostCount = 0;
  readonly #settings: Settings;
  readonly #destination: Destination;
  readonly #onError: (error: Error) => void;
  readonly #moment = new Moment();
  #part: Part | undefined;
  #finishedBytes = 0;
  /** True if events were left out since the last part, so that the moment may contain news. */
  #hasSkipped = false;
  /** One for each kept value at the end of the last part, if events were left out since. */
  #withdrawals = new Map<string, StatusEvent>();

  /** @param onError Called when a write in the background fails. */
  constructor(settings: Settings, destination: Destination, onError: (error: Error) => void) {
    this.#onError = onError;
    this.#settings = settings;
    this.#destination = destination;
  }

  get byteCount(): number {
    return this.#finishedBytes + (this.#part?.file.byteCount ?? 0);
  }

  /** Opens the next file. */
  async open(): Promise<Part> {
    const { hasParts, overwrite, partBytesMax } = this.#settings;
    const path = await this.#destination.nextPath();
    const file = await createRecordingFile(path, {
      overwrite: overwrite && !hasParts,
      onError: this.#onError,
    });
    this.path = path;
    this.partCount += 1;
    this.#part = { file, endMs: undefined, bytesMax: partBytesMax };
    return this.#part;
  }

  write(event: MonitorEvent): Wait {
    const part = this.#part;
    if (part !== undefined && fits(part, event)) return this.#append(part, event);
    // The payload is valid only during this call.
    return this.#writeLater(
      event.kind === "message" ? { ...event, payload: new Uint8Array(event.payload) } : event,
    );
  }

  /** Writes only what the event leaves behind, at the start of the next part. */
  skip(event: MonitorEvent): void {
    if (!this.#hasSkipped && this.partCount > 0) {
      this.#withdrawals = withdrawalsOf(this.#moment.events(event.timeMs));
    }
    this.#hasSkipped = true;
    this.#moment.add(event);
  }

  /** Starts a part with the types, programs and kept values that hold at `timeMs`. */
  async begin(timeMs: number): Promise<Part> {
    const { partMs, partOffsetMs, partBytesMax } = this.#settings;
    const part = this.#part ?? (await this.open());
    part.endMs = (Math.floor((timeMs - partOffsetMs) / partMs) + 1) * partMs + partOffsetMs;
    const events = this.#moment.events(timeMs);
    // Otherwise a reader of all parts would keep a value whose withdrawal was left out.
    if (this.#withdrawals.size > 0) {
      for (const id of withdrawalsOf(events).keys()) this.#withdrawals.delete(id);
      for (const withdrawal of this.#withdrawals.values()) events.push({ ...withdrawal, timeMs });
      this.#withdrawals.clear();
    }
    for (const event of events) {
      const wait = this.#hasSkipped ? part.file.write(event) : part.file.repeat(event);
      if (wait !== undefined) await wait;
    }
    this.#hasSkipped = false;
    // Otherwise kept values that fill a part would be repeated for every message.
    part.bytesMax = Math.max(partBytesMax, 2 * part.file.byteCount);
    return part;
  }

  /** Completes the current file. The next event opens another. */
  async finish(): Promise<void> {
    const file = this.#part?.file;
    if (file === undefined) return;
    try {
      await file.close();
    } finally {
      this.#part = undefined;
      this.#finishedBytes += file.byteCount;
    }
  }

  async #writeLater(event: MonitorEvent): Promise<void> {
    let part = this.#part;
    if (part?.endMs !== undefined) {
      // The size of the open chunk is only an estimate until it has been compressed.
      if (event.timeMs < part.endMs) await part.file.flush();
      if (!fits(part, event, 3 * slack)) await this.finish();
    }
    part = this.#part;
    if (part?.endMs === undefined) part = await this.begin(event.timeMs);
    await this.#append(part, event);
  }

  #append(part: Part, event: MonitorEvent): Wait {
    if (this.#settings.hasParts) this.#moment.add(event);
    if (event.kind === "message") this.messageCount += 1;
    else if (event.kind === "loss") this.lostCount += event.count;
    return part.file.write(event);
  }
}

/** The events that would withdraw the kept values of a moment, by topic, key and sender. */
function withdrawalsOf(moment: readonly MonitorEvent[]): Map<string, StatusEvent> {
  const withdrawals = new Map<string, StatusEvent>();
  for (const event of moment) {
    if (event.kind === "message") withdrawals.set(keptIdOf(event), withdrawalOf(event));
  }
  return withdrawals;
}

function fits({ endMs, bytesMax, file }: Part, event: MonitorEvent, freeShare = slack): boolean {
  if (endMs === undefined || event.timeMs >= endMs) return false;
  if (bytesMax === Number.POSITIVE_INFINITY) return true;
  return file.byteCount + bytesOf(event) <= (1 - freeShare) * bytesMax;
}

/** Roughly the most that an event takes, in a file or in memory, with `overheadBytes` for its fields. */
export function bytesOf(event: MonitorEvent, overheadBytes = 100): number {
  if (event.kind !== "message") return overheadBytes + JSON.stringify(event).length;
  return overheadBytes + event.payload.length + (event.key?.length ?? 0);
}
