/** Splits a snapshot that exceeds the message size limit of a transport. */
import { encodeKeptMessage } from "../../protocol/kept/control-codec.ts";
import type { Snapshot } from "../../protocol/kept/control-messages.ts";

/**
 * Yields the encoded parts. A value that is too large by itself is followed by the same part
 * without it; otherwise the subscriber would request it forever. The transport reports the
 * oversized part.
 */
export function* splitSnapshot(snapshot: Snapshot, bytesMax: number): Generator<Uint8Array> {
  const bytes = encodeKeptMessage(snapshot);
  const { values } = snapshot;
  const middle = values.length >> 1;
  const upTo = values[middle - 1]?.sequence;
  if (bytes.length <= bytesMax || values.length === 0) {
    yield bytes;
  } else if (upTo === undefined) {
    yield bytes;
    yield encodeKeptMessage({ ...snapshot, values: [] });
  } else {
    const first = { values: values.slice(0, middle), upTo, isLast: false };
    yield* splitSnapshot({ ...snapshot, ...first }, bytesMax);
    const rest = { values: values.slice(middle), after: upTo };
    yield* splitSnapshot({ ...snapshot, ...rest }, bytesMax);
  }
}
