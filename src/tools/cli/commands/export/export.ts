/** `plexo export`: converts a recording to spreadsheets. */
import { UsageError } from "plexo";
import { type ExportResult, exportTables, openRecording } from "plexo/record";
import { onOneLine } from "../../../../util/text/one-line.ts";
import type { Period } from "../../duration.ts";
import { allWritten } from "../../output/line-output.ts";
import { exitCodes, report, type Shell } from "../../shell.ts";
import { resolveTimeSpan, type TimePoint } from "../../time-span.ts";
import { ProgressBar } from "./progress-bar.ts";

/** The options in the form that commander returns. */
export interface ExportFlags {
  readonly output: string;
  readonly every?: Period;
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
  const recording = await openRecording(file, { signal: shell.interruption });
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
  if (!info.isComplete) {
    report(shell, `${file} is cut, damaged or still being written; the readable part was exported`);
  }
  for (const warning of [...info.warnings, ...result.warnings]) report(shell, warning);
  for (const [index, { topic, rowCount }] of result.tables.entries()) {
    const path = result.paths[index] ?? flags.output;
    const rows = `${rowCount.toLocaleString("en-US")} ${rowCount === 1 ? "row" : "rows"}`;
    shell.stdout.write(`${onOneLine(`${path}: ${rows} of ${topic}`)}\n`);
  }
  await allWritten(shell.stdout);
  return exitCodes.done;
}
