/** Told parts: splits a message of kept values that is too long for a transport. */
import { encodeKeptMessage } from "../../protocol/kept/codec.ts";
import type { Told } from "../../protocol/kept/message.ts";

/**
 * Returns the message in parts, encoded. A value that is too long by itself is followed by a part
 * without it; otherwise the follower would ask for it again and again. The transport reports it.
 */
export function* toldParts(told: Told, bytesMax: number): Generator<Uint8Array> {
  const bytes = encodeKeptMessage(told);
  const { values } = told;
  const middle = values.length >> 1;
  const upTo = values[middle - 1]?.sequence;
  if (bytes.length <= bytesMax || values.length === 0) {
    yield bytes;
  } else if (upTo === undefined) {
    yield bytes;
    yield encodeKeptMessage({ ...told, values: [] });
  } else {
    const first = { values: values.slice(0, middle), upTo, isLast: false };
    yield* toldParts({ ...told, ...first }, bytesMax);
    const rest = { values: values.slice(middle), after: upTo };
    yield* toldParts({ ...told, ...rest }, bytesMax);
  }
}
