/** The console of a network: it observes a plexus, sends and records. */
import type { Plexus } from "plexo";
import { Monitor } from "plexo/monitor";
import { refusedCommands, refusedRecordCommands } from "./calls.ts";
import { createCommands } from "./commands.ts";
import { History } from "./history/index.ts";
import type { SchemaLoader } from "./payloads.ts";
import { createQueries } from "./queries/index.ts";
import { ConsoleRecorder, type RecordOptions } from "./recorder.ts";
import type { Backend } from "./serve.ts";

export interface LiveOptions {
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
  readonly historyBytesMax: number | undefined;
  readonly record: RecordOptions;
  readonly readSchema: SchemaLoader;
  /** Sentences about the transports that fail now. */
  readonly troubles: () => readonly string[];
}

const remoteReason =
  "other machines can reach this console; start it with --allow-remote-writes to send and record";

export function liveBackend(options: LiveOptions, isLocal: boolean): Backend {
  const { plexus, places, urls, troubles, readSchema, historyBytesMax: bytesMax } = options;
  const recordRefusal =
    options.readOnlyReason ?? (isLocal || options.allowsRemoteWrites ? undefined : remoteReason);
  const readOnlyReason = options.readOnlyReason ?? options.muteReason ?? recordRefusal;
  const history = new History({ bytesMax });
  const clock = (): number => monitor.nowMs;
  const recorder = new ConsoleRecorder(history, clock, options.record);
  const monitor: Monitor = new Monitor(plexus, {
    onEvent(event) {
      history.add(event);
      recorder.add(event);
    },
  });
  const { network, id: ownId } = monitor;
  const queries = createQueries({
    history,
    network,
    ownId,
    clock,
    urls,
    places,
    troubles,
    readOnlyReason,
  });
  return {
    readOnlyReason,
    handlers: {
      ...queries,
      status: (query) => ({
        ...queries.status(query),
        ...(recordRefusal !== undefined && { recordRefusal }),
        ...(recorder.status !== undefined && { recorder: recorder.status }),
      }),
      ...(readOnlyReason === undefined
        ? createCommands({ plexus, monitor, readSchema, transportCount: places.length })
        : refusedCommands(readOnlyReason)),
      ...(recordRefusal === undefined ? recorder.commands : refusedRecordCommands(recordRefusal)),
    },
    downloadSource: {
      span() {
        const { firstMs, nowMs } = queries.status({});
        return { fromMs: firstMs, toMs: nowMs };
      },
      events: ({ fromMs, toMs }) => history.events(fromMs, toMs),
    },
    async close() {
      await monitor.close();
      await recorder.stop();
      history.close();
    },
  };
}
