/** `plexo info`: describes a recording. */
import { StoreError } from "plexo";
import {
  openRecording,
  type RecordedFile,
  type RecordedTopic,
  type RecordingInfo,
} from "plexo/record";
import { onOneLine } from "../../../util/text/one-line.ts";
import { allWritten } from "../../output/line-output.ts";
import { bytesText, durationText } from "../../output/quantity.ts";
import { Screen } from "../../output/screen.ts";
import { type Column, tableOf } from "../../output/table.ts";
import type { Shell } from "../../shell.ts";
import type { InfoFlags } from "./command.ts";

export async function info(
  paths: readonly string[],
  flags: InfoFlags,
  shell: Shell,
): Promise<void> {
  const { interruption: signal } = shell;
  const recording = await openRecording(paths, { verify: flags.verify, signal });
  await recording.close();
  const isText = shell.stdout.isTTY === true && flags.json === undefined;
  if (isText) {
    const screen = new Screen(shell);
    screen.finish(linesOf(recording.info, screen));
  } else shell.stdout.write(`${onOneLine(JSON.stringify(jsonOf(recording.info)))}\n`);
  await allWritten(shell.stdout);
  if (flags.verify === undefined || recording.info.isComplete) return;
  const broken = recording.info.files.find(({ isComplete }) => !isComplete);
  throw new StoreError(broken === undefined ? "a part cannot be read" : problemOf(broken));
}

function jsonOf({ firstMs, lastMs, topics, programs, ...rest }: RecordingInfo): object {
  const isEmpty = lastMs === 0;
  return {
    first: isEmpty ? null : new Date(firstMs),
    last: isEmpty ? null : new Date(lastMs),
    durationMs: lastMs - firstMs,
    ...rest,
    topics: topics.map(({ schema, kept, answerTopic, ...counts }) => ({
      ...counts,
      schema: schema?.notation ?? null,
      isKept: kept !== undefined,
      answerTopic: answerTopic ?? null,
    })),
    programs: programs.map(({ id, name, host, status }) => ({ id, name, host, status })),
  };
}

const topicColumns: readonly Column<RecordedTopic>[] = [
  { title: "TOPIC", cell: ({ topic }) => topic },
  { title: "MESSAGES", cell: ({ messageCount }) => numberText(messageCount), isNumber: true },
  { title: "LOST", cell: ({ lostCount }) => numberText(lostCount), isNumber: true },
  { title: "PAYLOADS", cell: ({ byteCount }) => bytesText(byteCount), isNumber: true },
  { title: "SCHEMA", cell: ({ schema }) => schema?.notation ?? "-", isExtra: true },
  { title: "KEPT", cell: ({ kept }) => (kept ? "yes" : "-"), isExtra: true },
];

const programColumns: readonly Column<RecordingInfo["programs"][number]>[] = [
  { title: "PROGRAM", cell: ({ name }) => name },
  { title: "HOST", cell: ({ host }) => host },
  { title: "AT THE END", cell: ({ status }) => (status === "joined" ? "running" : status) },
  { title: "ID", cell: ({ id }) => id, isExtra: true },
];

function linesOf(recording: RecordingInfo, { columns: width, hasColor }: Screen): string[] {
  const { firstMs, lastMs, files, losses, topics, programs } = recording;
  const reasons = losses.map(({ reason, count }) => `${numberText(count)} ${reason}`);
  const times = `${new Date(firstMs).toJSON()} to ${new Date(lastMs).toJSON()}`;
  const facts = [
    ["time", lastMs === 0 ? "empty" : `${times} (${spanText(lastMs - firstMs)})`],
    [
      "size",
      `${bytesText(recording.byteCount)}${files.length > 1 ? ` in ${files.length} files` : ""}`,
    ],
    ["messages", numberText(recording.messageCount)],
    [
      "lost",
      reasons.length === 0 ? "0" : `${numberText(recording.lostCount)}: ${reasons.join(", ")}`,
    ],
    ...(recording.isComplete ? [["state", "complete"]] : []),
    ...files
      .filter(({ isComplete }) => !isComplete)
      .map((file) => ["state", file.isBeingWritten ? `recording ${file.path}` : problemOf(file)]),
    ...recording.warnings.map((warning) => ["warning", warning]),
  ];
  const table = <Row>(rows: readonly Row[], columns: readonly Column<Row>[]): string[] => {
    return rows.length === 0 ? [] : ["", ...tableOf(rows, columns, { width, hasColor })];
  };
  return [
    ...facts.map(([name = "", text = ""]) => name.padEnd(10) + onOneLine(text)),
    ...table(topics, topicColumns),
    ...table(programs, programColumns),
  ];
}

function problemOf({ path, damageCount, isBeingWritten }: RecordedFile): string {
  const places = damageCount === 1 ? "one place" : `${damageCount} places`;
  const unfinished = isBeingWritten ? "still being written" : "cut, or still being written";
  const problem = damageCount > 0 ? `damaged in ${places}` : unfinished;
  return `${path} is ${problem}; other tools need plexo repair first`;
}

function numberText(count: number): string {
  return count.toLocaleString("en");
}

function spanText(spanMs: number): string {
  if (spanMs < 60_000) return durationText(spanMs);
  const seconds = Math.round(spanMs / 1_000);
  const minutes = Math.floor(seconds / 60);
  if (minutes < 60) return `${minutes} min ${seconds % 60} s`;
  return `${numberText(Math.floor(minutes / 60))} h ${minutes % 60} min`;
}
