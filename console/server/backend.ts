/** What a console shows: a network, on which it also sends and records, or a log, or both. */
import type { Plexus } from "plexo";
import { Monitor } from "plexo/monitor";
import type { Commands, RecordCommands, Status } from "../api.ts";
import { type Handlers, refusedCommands, refusedRecordCommands } from "./calls.ts";
import { createCommands } from "./commands.ts";
import { Eras } from "./eras.ts";
import { bytesMaxDefault, Store } from "./history/store.ts";
import type { SchemaLoader } from "./payloads.ts";
import { EraQueries } from "./queries/era-queries.ts";
import { ConsoleRecorder, type RecordOptions } from "./recorder.ts";
import { type LogOptions, RecordingLoader, type Seam } from "./recording-loader.ts";
import { joinedEvents, seamOf } from "./seam.ts";
import type { Backend } from "./serve.ts";

interface NetworkOptions {
  /** A hidden, passive plexus with its transports. The caller closes it. */
  readonly plexus: Plexus;
  /** The names of the transports, without credentials. */
  readonly places: readonly string[];
  /** Their URLs, without credentials. */
  readonly urls: readonly string[];
  /** Why sending and recording are refused, wherever the server listens. */
  readonly readOnlyReason: string | undefined;
  /** Why the transports cannot send. That does not prevent recording. */
  readonly muteReason: string | undefined;
  readonly allowsRemoteWrites: boolean;
  readonly record: RecordOptions;
  readonly readSchema: SchemaLoader;
  /** Sentences about the transports that fail now. */
  readonly troubles: () => readonly string[];
}

const remoteReason =
  "other machines can reach this console; start it with --allow-remote-writes to send and record";

const offlineReason = "this console shows a recording, and is on no network";

/** At least one of `network` and `log` is present. */
export interface BackendOptions {
  readonly network?: NetworkOptions | undefined;
  readonly log?: LogOptions | undefined;
  readonly historyBytesMax: number | undefined;
}

export function createBackend(options: BackendOptions, isLocal: boolean): Backend {
  const { historyBytesMax: bytesMax = bytesMaxDefault } = options;
  // A log takes the rest.
  const shares = options.log && { messages: 0.2, series: 0.15 };
  const live =
    options.network && observe(options.network, new Store({ bytesMax, shares }), isLocal);
  const log = options.log && new RecordingLoader(options.log, bytesMax, live?.seam);
  const readOnlyReason = live === undefined ? offlineReason : live.readOnlyReason;
  const queries = new EraQueries({
    live: live?.eras,
    log,
    network: live?.monitor.network,
    ownId: live?.monitor.id,
    clock: live && (() => live.monitor.nowMs),
    urls: options.network?.urls,
    places: [...(options.log?.names ?? []), ...(options.network?.places ?? [])],
    troubles: options.network?.troubles ?? (() => []),
    readOnlyReason,
  });
  return {
    readOnlyReason,
    handlers: {
      ...queries.handlers,
      status: async (query) => ({ ...(await queries.handlers.status(query)), ...live?.status() }),
      ...(live?.commands ?? {
        ...refusedCommands(offlineReason),
        ...refusedRecordCommands(offlineReason),
      }),
    },
    downloadSource: {
      span() {
        const { firstMs, nowMs } = queries.span;
        return { fromMs: Math.min(firstMs || Infinity, log?.span.fromMs ?? firstMs), toMs: nowMs };
      },
      events: (span, topics) => joinedEvents(log, live?.eras.all ?? [], span, topics),
    },
    async close() {
      await Promise.all([live?.close(), log?.close()]);
    },
  };
}

interface Observer {
  readonly eras: Eras;
  readonly monitor: Monitor;
  readonly seam: Seam;
  readonly readOnlyReason: string | undefined;
  readonly commands: Handlers<keyof Commands | keyof RecordCommands>;
  status(): Pick<Status, "recordRefusal" | "recorder">;
  close(): Promise<void>;
}

function observe(options: NetworkOptions, store: Store, isLocal: boolean): Observer {
  const { plexus, places, readSchema } = options;
  const recordRefusal =
    options.readOnlyReason ?? (isLocal || options.allowsRemoteWrites ? undefined : remoteReason);
  const readOnlyReason = options.readOnlyReason ?? options.muteReason ?? recordRefusal;
  const eras = new Eras(store);
  const recorder = new ConsoleRecorder(
    () => eras.current,
    () => monitor.nowMs,
    options.record,
  );
  const monitor: Monitor = new Monitor(plexus, {
    onEvent(event) {
      eras.add(event);
      recorder.add(event);
    },
  });
  return {
    eras,
    monitor,
    seam: seamOf(() => eras.all[0] ?? eras.current, monitor.nowMs),
    readOnlyReason,
    commands: {
      ...(readOnlyReason === undefined
        ? createCommands({ plexus, monitor, readSchema, transportCount: places.length })
        : refusedCommands(readOnlyReason)),
      ...(recordRefusal === undefined ? recorder.commands : refusedRecordCommands(recordRefusal)),
    },
    status: () => ({
      ...(recordRefusal !== undefined && { recordRefusal }),
      ...(recorder.status !== undefined && { recorder: recorder.status }),
    }),
    async close() {
      await monitor.close();
      await recorder.stop();
    },
  };
}
