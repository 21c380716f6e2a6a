/** Records everything that a plexus receives. */

import type { StateReadiness } from "../../core/state.ts";
import type { TopicPattern } from "../../core/topic.ts";
import type { MonitorEvent } from "../../inspect/monitor/events.ts";
import { Monitor } from "../../inspect/monitor/monitor.ts";
import type { Plexus } from "../../plexus/plexus.ts";
import { checkOptions, type OptionTable } from "../../util/checks/options.ts";
import { makeLatch } from "../../util/waiting/latch.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import { optionTable, type RecorderOptions, settingsOf } from "./options.ts";
import { type EventRecorder, openRecorder, type Recorder } from "./recorder.ts";

/** Options of `record`. */
export interface RecordOptions extends RecorderOptions {
  /** The topics and patterns to record. Default: all. */
  readonly topics?: readonly TopicPattern[] | undefined;
}

/** A recorder with a `Monitor` of its own. */
export interface PlexusRecorder extends Recorder {
  /** As `Monitor.ready`: the subscriptions are in effect, and the kept values have been received. */
  readonly ready: Promise<StateReadiness>;
}

const recordOptionTable: OptionTable<RecordOptions> = { ...optionTable, topics: "an array" };

/**
 * Records the messages, kept values, types, programs and losses that a plexus observes. Closing the
 * plexus closes the recorder too; `closed` resolves when the file is complete.
 *
 * ```ts
 * const recorder = await record(plexus, { path: "monday.mcap" });
 * await recorder.close();
 * ```
 * @throws {UsageError} (rejects) if an option is wrong, or the file exists.
 * @throws {StoreError} (rejects) if the file cannot be created, or another recorder has its name.
 */
export async function record(plexus: Plexus, options: RecordOptions): Promise<PlexusRecorder> {
  checkOptions("record", options, recordOptionTable);
  const settings = settingsOf(options);
  const opening = makeLatch();
  let recorder: EventRecorder | undefined;
  const onEvent = (event: MonitorEvent): Wait => {
    if (recorder !== undefined) return recorder.write(event);
    const copy =
      event.kind === "message" ? { ...event, payload: new Uint8Array(event.payload) } : event;
    return opening.opened.then(() => recorder?.write(copy));
  };
  // The monitor comes first, so that a malformed topic leaves no file.
  const monitor = new Monitor(plexus, { topics: options.topics, skipsCounters: true, onEvent });
  try {
    recorder = await openRecorder(settings, () => monitor.close());
  } catch (cause) {
    void monitor.close();
    throw cause;
  } finally {
    opening.open();
  }
  const opened = recorder;
  void monitor.closed.then(() => opened.close().catch(() => {}));
  return {
    get ready() {
      return monitor.ready;
    },
    get status() {
      return opened.status;
    },
    closed: opened.closed,
    save: () => opened.save(),
    close: () => opened.close(),
    [Symbol.asyncDispose]: () => opened.close(),
  };
}
