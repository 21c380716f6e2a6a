/** Creates the file of a recording. */

import { systemClock } from "../../io/clock.ts";
import { LargeFile } from "../../io/large-file.ts";
import { wrongArgument } from "../../util/checks/arguments.ts";
import { checkOptions } from "../../util/checks/options.ts";
import { loadZstd } from "./compression.ts";
import type { EventWriter, WriterOptions } from "./event-writer.ts";
import type { RecordingFile, RecordingFileOptions } from "./types.ts";

/**
 * Creates one MCAP file for the events of a `Monitor`.
 * @throws {UsageError} if the file exists, unless `overwrite` is set.
 * @throws {StoreError} if the file cannot be written.
 */
export async function createRecordingFile(
  path: string,
  options: RecordingFileOptions = {},
): Promise<RecordingFile> {
  if (typeof path !== "string") throw wrongArgument("the path of a recording", path, "a string");
  checkOptions("createRecordingFile", options, { overwrite: "a boolean", onError: "a function" });
  return createWriter(path, options.overwrite ?? false, { onError: options.onError });
}

export async function createWriter(
  path: string,
  overwrite: boolean,
  options: WriterOptions,
): Promise<EventWriter> {
  const [writers, zstd] = await Promise.all([import("./event-writer.ts"), loadZstd()]);
  const file = await LargeFile.create(path, overwrite);
  return new writers.EventWriter({ ...options, file, zstd, clock: systemClock });
}
