/** Opens the transports of a command that only listens, and forwards nothing between them. */
import { type Ganglion, type Plexus, UsageError } from "plexo";
import { traitsOf } from "../../plexus/openable.ts";
import { report, type Shell } from "../shell.ts";
import { topicHint } from "./topic-hint.ts";
import { asPassive, checkCanReceive, chooseVia, joinAll, withLoginHidden } from "./via.ts";
import { whyHint } from "./why-hint.ts";

/** All transports of a command are in one segment, so that it forwards nothing between them. */
export const segment = "plexo echo";

/** After this time without a message, a command reports where it is listening. */
const silenceMs = 1_000;

/**
 * Like `chooseVia`, for a command that listens; see `asPassive`.
 * @throws {UsageError} if a URL cannot receive messages.
 */
export function chooseListenUrls(
  given: readonly string[],
  shell: Shell,
  keepsService = false,
): readonly string[] {
  const via = asPassive(chooseVia(given, shell.env), shell, keepsService);
  for (const url of via) checkCanReceive(url);
  return via;
}

/**
 * Like `joinAll`, but puts all transports into one segment.
 * @throws {UsageError} also if the URLs name different segments.
 */
export async function joinAsListener(
  plexus: Plexus,
  via: readonly string[],
  interruption: AbortSignal,
): Promise<readonly Ganglion[]> {
  const ganglia = await joinAll(plexus, via, { segment }, interruption);
  checkSegments(ganglia);
  return ganglia;
}

/** The transports that were opened for the URLs in `via`, for display. */
export function describeTransports(ganglia: readonly Ganglion[], via: readonly string[]): string {
  const places = ganglia.map((ganglion, index) => {
    const name = transportNameOf(ganglion, via[index] ?? ganglion.name);
    return ganglion.confinement === undefined ? name : `${name} (this machine only)`;
  });
  return places.join(", ");
}

/** A transport that only subscribes has no address in its own name, so it goes by its URL. */
export function transportNameOf({ name }: Ganglion, url: string): string {
  return name.includes("://") ? name : withLoginHidden(url);
}

/**
 * Enough to send the close notice. The default is longer to flush messages, but a listener sends
 * none.
 */
const lingerMs = 20;

/** @param via The URLs over which it has received messages, whose senders await a confirmation. */
export async function closeListener(plexus: Plexus, via: readonly string[] = []): Promise<void> {
  const handshakesMs = via.map((url) => traitsOf(url).closeHandshakeMs ?? 0);
  await plexus.close({ lingerMs: Math.max(lingerMs, ...handshakesMs) });
}

/** Prints a hint for each topic that probably matches nothing. */
export function printTopicHints(topics: readonly string[], shell: Shell, areWhole = false): void {
  for (const topic of topics) {
    const hint = topicHint(topic, areWhole);
    if (hint !== undefined) report(shell, hint);
  }
}

interface Listening {
  readonly topics: readonly string[];
  /** The transports, as `describeTransports` returns them. */
  readonly places: string;
  readonly isSilent: () => boolean;
  /** Looks for a reason of the silence. */
  readonly explain?: (() => Promise<string | undefined>) | undefined;
}

/**
 * Reports where the command is listening if no message arrives within a second. The caller must
 * clear the timer.
 */
export function reportSilence(
  { topics, places, isSilent, explain }: Listening,
  { quiet, via }: { readonly quiet: boolean; readonly via: readonly string[] },
  shell: Shell,
): NodeJS.Timeout {
  return setTimeout(() => {
    if (quiet || !isSilent()) return;
    const [topic = "", ...others] = topics;
    const hint = others.length === 0 ? whyHint(topic, via) : "";
    report(shell, `no message yet; listening to ${topics.join(", ")} at ${places}${hint}`);
    void explain?.().then((reason) => {
      if (reason !== undefined) report(shell, reason);
    });
  }, silenceMs);
}

/** @throws {UsageError} if the transports are not all in one segment, which only URLs can cause. */
export function checkSegments(ganglia: readonly Ganglion[]): void {
  const segments = new Set(ganglia.map((ganglion) => ganglion.segment));
  if (segments.size <= 1) return;
  throw new UsageError(
    `the transports are in different segments: ${[...segments].join(", ")}; this command only ` +
      "listens, so all are in one: leave out segment= in the URLs",
    { details: { segments: [...segments] } },
  );
}
