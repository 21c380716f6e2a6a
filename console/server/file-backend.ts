/** The console of a recording. The page shows the history, which may be thinned; downloads read the file. */
import type { Recording } from "plexo/record";
import { refusedCommands, refusedRecordCommands } from "./calls.ts";
import { History } from "./history/index.ts";
import { createQueries } from "./queries/index.ts";
import { RecordingLoader, type TimeSpan } from "./recording-loader.ts";
import type { Backend } from "./serve.ts";

export interface FileOptions {
  /** The caller closes it. */
  readonly recording: Recording;
  /** The names of its files. */
  readonly places: readonly string[];
  /** The part to show. */
  readonly span: TimeSpan;
  readonly historyBytesMax: number | undefined;
}

const readOnlyReason = "this console shows a recording, and is on no network";

export function fileBackend({ recording, places, span, historyBytesMax }: FileOptions): Backend {
  const history = new History({ bytesMax: historyBytesMax });
  const loader = new RecordingLoader(recording, span, history);
  const queries = createQueries({ history, places, troubles: () => [], readOnlyReason });
  const { firstMs, lastMs } = recording.info;
  return {
    readOnlyReason,
    handlers: {
      ...queries,
      status: (query) => ({ ...queries.status(query), ...loader.status }),
      ...refusedCommands(readOnlyReason),
      ...refusedRecordCommands(readOnlyReason),
    },
    downloadSource: {
      span: () => ({ fromMs: span.fromMs ?? firstMs, toMs: history.lastMs ?? lastMs }),
      events: ({ fromMs, toMs }, topics) =>
        recording.events({ fromMs: fromMs > firstMs ? fromMs : undefined, toMs, topics }),
    },
    async close() {
      await loader.close();
      history.close();
    },
  };
}
