/** Copies what can be read of a file into a complete one. */

import { lockFileName } from "../../../io/file-name-lock.ts";
import { fileExists, writeAtomically } from "../../../io/large-file.ts";
import { absolutePath } from "../../../io/part-files.ts";
import { wrongArgument } from "../../../util/checks/arguments.ts";
import { checkOptions } from "../../../util/checks/options.ts";
import { StoreError } from "../../../util/errors.ts";
import { loadZstd } from "./compression.ts";
import { Part } from "./part.ts";
import { parsePartPath, partPath } from "./part-names.ts";
import { openRecording } from "./recording.ts";
import type { RecordingInfo } from "./types.ts";
import { createRecordingFile } from "./writer.ts";

/** Options of `repairRecording`. */
export interface RepairOptions {
  /** Replaces an existing `target`, which may be the original. Default: false. */
  readonly overwrite?: boolean | undefined;
  /** Stops the repair, and removes the unfinished copy. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * Writes the whole chunks of a cut or damaged file into `target`, with an index. Damage becomes a `loss`
 * event with the reason `damaged`. An existing `target` is replaced only when the copy is complete.
 * @returns The description of `target`.
 * @throws {UsageError} if `target` exists, unless `overwrite` is set.
 * @throws {StoreError} if a file cannot be read or written, or a recorder is writing `target`.
 */
export async function repairRecording(
  path: string,
  target: string,
  options: RepairOptions = {},
): Promise<RecordingInfo> {
  for (const each of [path, target]) {
    if (typeof each !== "string") throw wrongArgument("the path of a recording", each, "a string");
  }
  checkOptions("repairRecording", options, { overwrite: "a boolean", signal: "an AbortSignal" });
  const { overwrite = false } = options;
  if (overwrite) await checkNotRecording(target);
  await writeAtomically(target, { overwrite, sourcePath: path }, async (temporaryPath) => {
    const part = await Part.open(path, await loadZstd(), { signal: options.signal });
    const file = await createRecordingFile(temporaryPath, { overwrite: true });
    try {
      for await (const { events, repeated } of part.chunks(undefined, Number.POSITIVE_INFINITY)) {
        options.signal?.throwIfAborted();
        for (const event of events) {
          const wait = repeated.has(event) ? file.repeat(event) : file.write(event);
          if (wait !== undefined) await wait;
        }
      }
    } finally {
      await file.close();
    }
  });
  return (await openRecording(target)).info;
}

/** A recorder whose file is replaced would go on writing into a file without a name. */
async function checkNotRecording(path: string): Promise<void> {
  if (!(await fileExists(path))) return;
  const part = parsePartPath(path);
  if (part !== undefined && (await fileExists(partPath(part.stem, part.number + 1)))) return;
  const lock = await lockFileName(
    absolutePath(`${part?.stem ?? path.replace(/\.mcap$/i, "")}.mcap`),
  );
  if (typeof lock === "string") {
    throw new StoreError(`cannot replace ${path}: ${lock} is recording there`, {
      details: { path },
    });
  }
  lock();
}
