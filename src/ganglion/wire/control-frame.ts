/** Writes a control message into a send buffer, as a ZMTP command named TALK. */
import type { SendBuffer } from "../../io/send-buffer.ts";
import { talkCommandHead, talkCommandHeadByteCount } from "../../protocol/zmtp/command.ts";
import { frameFlags, frameHeadByteCount, writeFrameHead } from "../../protocol/zmtp/frame.ts";
import type { Wait } from "../../util/waiting/wait.ts";

/**
 * @param payload Follows `head` in the same frame.
 * @returns A promise while the buffer has no room for more.
 */
export function writeControlFrame(
  output: SendBuffer,
  head: Uint8Array,
  payload?: Uint8Array,
): Wait {
  if (output.closed) return undefined;
  const bodyByteCount = talkCommandHeadByteCount + head.length + (payload?.length ?? 0);
  const at = output.reserve(frameHeadByteCount(bodyByteCount) + talkCommandHeadByteCount);
  const { chunk } = output;
  chunk.put(talkCommandHead, writeFrameHead(chunk.bytes, at, frameFlags.command, bodyByteCount));
  output.append(head);
  if (payload !== undefined) output.append(payload);
  return output.writable ? undefined : output.taken();
}
