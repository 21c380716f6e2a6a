/**
 * A server publishes a save before the bucket has it. If the server is killed in between, the client repeats the
 * save, whose age can give it a lower version. Running states would then prefer the killed server's value for ever.
 * A message does not name its client, so its payload and its time identify an earlier attempt.
 *
 * A value with the same payload, sent within 500 ms of the save, counts as its first attempt, and
 * the save gets the next version. Only the server's state and the type's last message in the stream
 * are searched.
 */
import type { Impulse } from "../../core/impulse.ts";
import type { SourceEntry } from "../../core/state.ts";
import { waitAtMost } from "../../core/wait-at-most.ts";
import { systemClock } from "../../io/clock.ts";
import type { PlexusHost } from "../../plexus/host.ts";
import { serverStoresOf } from "../../plexus/kept/server-stores.ts";
import { decodeFields } from "../../protocol/compact/fields.ts";
import type { CachedValue } from "../../protocol/kept/topic-cache.ts";
import { skewMsMax } from "../../protocol/kept/version.ts";
import { isSame } from "../../util/collections/is-same.ts";
import { obtain } from "../../util/collections/obtain.ts";

/** An entry of a server's state. One that comes from the bucket has no version. */
export type ShownPayload = Pick<SourceEntry<Uint8Array>, "value" | "details"> & {
  readonly version?: number | undefined;
};

interface LateSave {
  readonly key: string;
  readonly payload: Uint8Array;
  /** When its program made it, by the monotonic clock. */
  readonly sentMs: number;
}

const readMsMax = 1_000;
/** By topic. The saves of a burst share a read. */
const readsByPublisher = new WeakMap<PlexusHost, Map<string, Promise<Impulse | undefined>>>();

/** A server that has started after an attempt finds it only in the stream. Never rejects. */
export function readLastMessage(
  publisher: PlexusHost,
  topic: string,
): Promise<Impulse | undefined> {
  const reads = readsByPublisher.get(publisher) ?? new Map<string, Promise<Impulse | undefined>>();
  readsByPublisher.set(publisher, reads);
  return obtain(reads, topic, async () => {
    const [server] = serverStoresOf(publisher, topic);
    let message: Impulse | undefined;
    const read = async (): Promise<void> => {
      message = await server?.lastMessageOf?.(topic);
    };
    await waitAtMost(readMsMax, read());
    reads.delete(topic);
    return message;
  });
}

/**
 * The highest version with which a server has published this save; 0 if none is known.
 * @param own The value that this server publishes for the key.
 */
export function attemptedVersionOf(
  { key, payload, sentMs }: LateSave,
  own: CachedValue | undefined,
  shown: readonly ShownPayload[],
  lastMessage: Impulse | undefined,
): number {
  const candidates = [...shown];
  if (lastMessage !== undefined && (lastMessage.key ?? "") === key)
    candidates.push({
      value: lastMessage.bytes,
      details: lastMessage,
      version: lastMessage.version,
    });
  if (own !== undefined) {
    const details = decodeFields(own.fields);
    candidates.push({ value: own.payload, details, version: details.version });
  }
  const madeAtMs = Date.now() - (systemClock.nowMs() - sentMs);
  const attempts = candidates.filter(
    ({ value, details }) =>
      Math.abs((details?.sentAtMs ?? 0) - madeAtMs) < skewMsMax && isSame(payload, value),
  );
  return Math.max(0, ...attempts.map(({ version = 0 }) => version));
}
