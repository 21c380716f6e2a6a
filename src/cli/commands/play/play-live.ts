/** `plexo play --live`: opens the transports, waits for receivers, and sends a recording. */
import { setTimeout as sleep } from "node:timers/promises";
import { Plexus, TransportError, UsageError } from "plexo";
import {
  type PlayOptions,
  type PlayResult,
  play,
  type RecordedTopic,
  type Recording,
} from "plexo/record";
import { payloadFormatOf } from "../../../inspect/schemas/payload-format.ts";
import { ProgramFinder } from "../../connect/program-finder.ts";
import { checkCanSend, chooseVia, joinAll } from "../../connect/via.ts";
import { reportIncidents } from "../../output/incidents.ts";
import { interrupted, type Shell } from "../../shell.ts";
import { describeLoss } from "../send/lost-messages.ts";
import type { PlayFlags } from "./command.ts";
import { watchRefusals } from "./refusals.ts";

/** After the first receiver, the others get this long to connect. */
const connectGraceMs = 500;
/** Receivers fetch schemas and kept values from their sender, so it stays this long after the end. */
const serveMs = 1_000;
/** How long a known receiver may be slow. */
const timeoutMs = 10_000;
/** After an interruption, the close notices get this long. */
const interruptedLingerMs = 100;

/** @returns `loss` describes the messages that a transport did not deliver, if there are any. */
export async function playLive(
  recording: Recording,
  topics: readonly RecordedTopic[],
  options: PlayOptions,
  { via: given = [], wait: waitMs, quiet = false }: PlayFlags,
  shell: Shell,
): Promise<{ result: PlayResult; loss: string | undefined }> {
  const via = chooseVia(given, shell.env);
  for (const url of via) checkCanSend(url);
  const signal = shell.interruption;
  const timeouts = { sendTimeoutMs: timeoutMs, lingerMs: timeoutMs };
  const plexus = new Plexus({ name: "plexo play", ...timeouts });
  const programFinder = new ProgramFinder(shell, { quiet });
  // A recording usually has types that nobody wants now.
  const stopReports = reportIncidents(plexus, shell, { quiet, ignoresUnwanted: true });
  let result: PlayResult;
  try {
    // Otherwise a publisher would drop messages for a slow subscriber.
    const ganglia = await joinAll(plexus, via, { ...timeouts, queue: { policy: "block" } }, signal);
    programFinder.watch(ganglia, via);
    const sent = topics.filter(({ answerTopic }) => options.requests || answerTopic === undefined);
    const names = sent.map(({ topic }) => topic);
    if (waitMs > 0 && names.length > 0) await awaitReceivers(plexus, names, waitMs, signal);
    const refusals = await watchRefusals(plexus, names, shell, quiet);
    const onEvent: PlayOptions["onEvent"] = (event) => refusals.played(event);
    result = await play(recording, plexus, { ...options, live: true, signal, onEvent });
    await refusals.end();
    const isServed =
      result.restoredCount > 0 || names.some((each) => payloadFormatOf(each).needsSchema);
    // What has not left by then is counted when the plexus closes.
    const flushed = plexus.flush({ signal: AbortSignal.timeout(timeoutMs) }).catch(() => {});
    await Promise.race([flushed.then(() => sleep(isServed ? serveMs : 0)), interrupted(signal)]);
  } finally {
    await programFinder.finish();
    await plexus.close({ lingerMs: signal.aborted ? interruptedLingerMs : serveMs });
    stopReports();
  }
  // No topic is named, so that messages without a subscriber do not count.
  const loss = signal.aborted ? undefined : describeLoss([plexus.stats()], "");
  return { result, loss };
}

/** @throws {TransportError} if no topic has a receiver in time. @throws {Interruption} */
async function awaitReceivers(
  plexus: Plexus,
  topics: readonly string[],
  waitMs: number,
  interruption: AbortSignal,
): Promise<void> {
  const over = new AbortController();
  const signal = AbortSignal.any([interruption, over.signal]);
  const all = topics.map(async (topic) => {
    try {
      await plexus.ready(topic, { receivers: 1, watchers: true, signal });
      return true;
    } catch (cause) {
      // The transport cannot count its receivers, or does not carry the topic.
      if (cause instanceof UsageError) return false;
      throw cause;
    }
  });
  const settled = Promise.all(all);
  const first = Promise.any(all.map(async (each) => (await each) || (await settled)));
  const pause = (delayMs: number): Promise<"late"> => sleep(delayMs, "late", { signal });
  try {
    if ((await Promise.race([first, settled, pause(waitMs)])) === "late") {
      const reach = plexus.confinement === undefined ? "" : `; ${plexus.confinement}`;
      throw new TransportError(
        `no receiver for any recorded topic within ${waitMs} ms; start one, or raise --wait ` +
          `(0 plays without waiting)${reach}`,
        { details: { waitMs } },
      );
    }
    await Promise.race([settled, pause(connectGraceMs)]);
  } catch (cause) {
    interruption.throwIfAborted();
    throw cause;
  } finally {
    over.abort();
  }
}
