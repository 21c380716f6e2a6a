/** The errors for the limits of a `WireLink`. */
import { PeerError, UsageError } from "../../util/errors.ts";

/** A payload exceeds the size limit that the peer at `remote` has announced. */
export function tooLargeError(
  topic: string,
  byteCount: number,
  remote: string,
  bytesMax: number,
): UsageError {
  return new UsageError(
    `a message of ${byteCount} bytes of ${topic}: the peer at ${remote} accepts ` +
      `no more than ${bytesMax}; raise messageBytesMax there, or send it in parts`,
    { details: { topic, byteCount, bytesMax } },
  );
}

/** A peer's malformed messages outnumber its valid ones by more than `malformedSurplusMax`. */
export function tooManyMalformedError(
  received: number,
  malformedCount: number,
  malformedSurplusMax: number,
): PeerError {
  return new PeerError(
    `of ${received} messages ${malformedCount} were malformed; ` +
      `at most ${malformedSurplusMax} more than valid ones are accepted`,
    { details: { received, malformedCount, malformedSurplusMax } },
  );
}
