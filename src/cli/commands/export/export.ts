/** `plexo export`: converts a recording to spreadsheets. */
import { UsageError } from "plexo";
import type { ExportOptions } from "plexo/record";
import { type ExportResult, exportTables, openRecording } from "plexo/record";
import { onOneLine } from "../../../util/text/one-line.ts";
import type { Period } from "../../duration.ts";
import { allWritten } from "../../output/line-output.ts";
import { Screen } from "../../output/screen.ts";
import { exitCodes, report, type Shell } from "../../shell.ts";
import { resolveTimeSpan, type TimePoint, warningsOfZone } from "../../time-span.ts";

type ExportProgress = Parameters<NonNullable<ExportOptions["onProgress"]>>[0];

/** The options in the form that commander returns. */
export interface ExportFlags {
  readonly output: string;
  readonly every?: Period;
  readonly by?: readonly string[];
  readonly stats?: ExportOptions["stats"];
  readonly timeZone?: string;
  readonly separator?: string;
  readonly decimalComma?: boolean;
  readonly from?: TimePoint;
  readonly to?: TimePoint;
  readonly force?: boolean;
}

export async function runExport(
  file: string,
  topics: readonly string[],
  flags: ExportFlags,
  shell: Shell,
): Promise<number> {
  if (flags.every === undefined && (flags.by ?? flags.stats) !== undefined) {
    throw new UsageError(`${flags.by ? "--by" : "--stats"} needs --every, such as --every 1h`);
  }
  const recording = await openRecording(file, {
    span: (flags.from ?? flags.to) && ((times) => resolveTimeSpan(flags, times)),
    signal: shell.interruption,
  });
  const { info } = recording;
  const bar = shell.stdout.isTTY ? new ProgressBar(shell, info.messageCount) : undefined;
  let result: ExportResult;
  try {
    result = await exportTables(recording, {
      path: flags.output,
      topics: topics.length > 0 ? topics : undefined,
      ...resolveTimeSpan(flags, info),
      everyMs: flags.every?.lengthMs,
      everyOffsetMs: flags.every?.offsetMs,
      by: flags.by,
      stats: flags.stats,
      timeZone: flags.timeZone,
      separator: flags.separator?.replace(/^(?:tab|\\t)$/, "\t"),
      decimalComma: flags.decimalComma,
      overwrite: flags.force,
      onProgress: (progress) => bar?.show(progress),
      signal: shell.interruption,
    });
  } catch (cause) {
    if (!(cause instanceof UsageError)) throw cause;
    if (cause.message.startsWith("there is nothing to export")) {
      throw new UsageError(`${cause.message}; plexo info lists those of the file`, { cause });
    }
    if (cause.details?.["code"] !== "EEXIST") throw cause;
    throw new UsageError(`${cause.message}; --force overwrites it`, { cause });
  } finally {
    bar?.clear();
    await recording.close();
  }
  if (info.files.some(({ isComplete, isBeingWritten }) => !isComplete && !isBeingWritten)) {
    report(shell, `${file} is cut, damaged or still being written; the readable part was exported`);
  }
  const warnings = [...warningsOfZone(flags), ...info.warnings, ...result.warnings];
  for (const warning of warnings) report(shell, warning);
  for (const [index, { topic, rowCount }] of result.tables.entries()) {
    const path = result.paths[index] ?? flags.output;
    const rows = `${rowCount.toLocaleString("en-US")} ${rowCount === 1 ? "row" : "rows"}`;
    shell.stdout.write(`${onOneLine(`${path}: ${rows} of ${topic}`)}\n`);
  }
  await allWritten(shell.stdout);
  return exitCodes.done;
}

const labels = { scan: "1/3 scanning", decode: "2/3 decoding", write: "3/3 writing " } as const;
const redrawMs = 100;

/** Shows the progress of an export on one line of a terminal. */
class ProgressBar {
  readonly #screen: Screen;
  readonly #recordedCount: number;
  #phase: ExportProgress["phase"] | undefined;
  #drawnMs = 0;

  /** @param recordedCount The messages of the whole recording, which bound those of the scan. */
  constructor(shell: Shell, recordedCount: number) {
    this.#screen = new Screen(shell);
    this.#recordedCount = recordedCount;
  }

  show({ phase, count, totalCount = this.#recordedCount }: ExportProgress): void {
    if (phase === this.#phase && performance.now() - this.#drawnMs < redrawMs) return;
    this.#phase = phase;
    this.#drawnMs = performance.now();
    const share = count >= totalCount ? 1 : count / totalCount;
    const { columns } = this.#screen;
    const width = Math.min(Math.max(columns - 45, 5), 40);
    const bar = "#".repeat(Math.floor(share * width)).padEnd(width, "-");
    const percent = String(Math.floor(share * 100)).padStart(3);
    const done = `${count.toLocaleString("en-US")} ${phase === "write" ? "rows" : "messages"}`;
    this.#screen.replace([`${labels[phase]} [${bar}] ${percent}%  ${done}`.slice(0, columns - 1)]);
  }

  clear(): void {
    this.#screen.replace([]);
  }
}
