/** Reads a recording into the history, while the server already answers. */
import { basename } from "node:path";
import { setImmediate } from "node:timers/promises";
import type { Recording } from "plexo/record";
import type { Status } from "../api.ts";
import type { History } from "./history/index.ts";

export interface TimeSpan {
  readonly fromMs?: number | undefined;
  readonly toMs?: number | undefined;
}

/** The longest time for which loading keeps requests waiting. */
const sliceMs = 30;
/** Of cut files, and of warnings. */
const listedMax = 5;
const repairHint = "The page shows what can be read; plexo repair makes a whole file of that.";

export class RecordingLoader {
  /** Never rejects. */
  readonly #ended: Promise<void>;
  readonly #problems: Set<string>;
  #share: number | undefined = 0;
  #isClosed = false;

  constructor(recording: Recording, span: TimeSpan, history: History) {
    this.#problems = new Set(problemsOf(recording.info));
    this.#ended = this.#load(recording, span, history)
      .catch((error: unknown) => {
        const reason = error instanceof Error ? error.message : String(error);
        this.#problems.add(`Its rest cannot be read: ${reason}.`);
      })
      .finally(() => (this.#share = undefined));
  }

  get status(): Pick<Status, "loadedShare" | "fileProblem"> {
    return {
      ...(this.#share !== undefined && { loadedShare: this.#share }),
      ...(this.#problems.size > 0 && { fileProblem: [...this.#problems].join(" ") }),
    };
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#ended;
  }

  async #load(recording: Recording, span: TimeSpan, history: History): Promise<void> {
    const { firstMs, lastMs } = recording.info;
    const fromMs = Math.max(firstMs, span.fromMs ?? 0);
    const lengthMs = Math.min(lastMs, span.toMs ?? Infinity) - fromMs;
    let pauseMs = 0;
    for await (const event of recording.events(span)) {
      if (this.#isClosed) return;
      history.add(event);
      if (event.kind === "loss" && event.reason === "damaged") {
        this.#problems.add("Some of its messages are damaged.").add(repairHint);
      }
      // A type may need a codec library. Its messages would be dropped unplotted while that loads.
      if (event.kind === "type") await history.schemas.settled();
      if (performance.now() < pauseMs) continue;
      this.#share = Math.min(1, Math.max(0, (event.timeMs - fromMs) / (lengthMs || 1)));
      await history.settled();
      await setImmediate();
      pauseMs = performance.now() + sliceMs;
    }
    await history.settled();
  }
}

function problemsOf({ files, warnings }: Recording["info"]): string[] {
  const cut = files.flatMap(({ path, isComplete, isBeingWritten }) =>
    isComplete || isBeingWritten ? [] : basename(path),
  );
  const notes = warnings.length === 0 ? [] : [`Note: ${listOf(warnings, "; ")}.`];
  if (cut.length === 0) return notes;
  const subject = `${listOf(cut, ", ")} ${cut.length === 1 ? "is" : "are"}`;
  return [`${subject} cut off, damaged or still being written.`, repairHint, ...notes];
}

function listOf(texts: readonly string[], separator: string): string {
  const rest = texts.length > listedMax ? [`and ${texts.length - listedMax} more`] : [];
  return [...texts.slice(0, listedMax), ...rest].join(separator);
}
