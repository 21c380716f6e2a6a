/**
 * Passes the sessions of clients to the next run, in a file beside the log. A client that has missed its
 * last acknowledgement would otherwise repeat readings that the log has.
 */
import { readFile, writeFile } from "node:fs/promises";
import { fileExists } from "../../../io/large-file.ts";
import { isId } from "../../../protocol/client/check-header.ts";
import type { Session } from "../../../server/clients/sessions.ts";
import { pathBesideLog } from "../../../server/path-beside-log.ts";
import { isObject } from "../../../util/checks/is-object.ts";
import { reasonOf } from "../../../util/text/failure-reason.ts";
import { report, type Shell } from "../../shell.ts";

/** After a crash, the file is that of an earlier run. Its numbers are then too low, which loses nothing. */
export async function readSessions(logPath: string, shell: Shell): Promise<Session[]> {
  const path = pathOf(logPath);
  try {
    if (!(await fileExists(path))) return [];
    const sessions: unknown = JSON.parse(await readFile(path, "utf8"));
    if (Array.isArray(sessions) && sessions.every(isSession)) return sessions;
    throw new TypeError("it is malformed");
  } catch (cause) {
    report(shell, `${path} is ignored, so clients may repeat readings: ${reasonOf(cause)}`);
    return [];
  }
}

/** Call it once the log is on the disk. */
export async function writeSessions(
  logPath: string,
  sessions: readonly Session[],
  shell: Shell,
): Promise<void> {
  if (sessions.length === 0) return;
  const path = pathOf(logPath);
  await writeFile(path, JSON.stringify(sessions), { mode: 0o600, flush: true }).catch((cause) =>
    report(shell, `${path} cannot be written, so clients may repeat readings: ${reasonOf(cause)}`),
  );
}

function pathOf(logPath: string): string {
  return pathBesideLog(logPath, ".clients.json");
}

function isSession(value: unknown): value is Session {
  if (!isObject(value)) return false;
  const { id, seq, publishedSeq, refusals } = value;
  // `seq` is still 0 if the first change is a stalled save.
  const hasPublished = isId(seq) || (seq === 0 && isId(publishedSeq));
  return (
    typeof id === "string" && hasPublished && Array.isArray(refusals) && refusals.every(isObject)
  );
}
