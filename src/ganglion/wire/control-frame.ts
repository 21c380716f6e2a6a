/** Writes a control message into a send buffer, as a ZMTP command named TALK. */
import type { SendBuffer } from "../../io/send-buffer.ts";
import { talkHead, talkHeadByteCount } from "../../protocol/zmtp/command.ts";
import { frameFlags, frameHeadByteCount, writeFrameHead } from "../../protocol/zmtp/frame.ts";
import type { Wait } from "../../waiting/wait.ts";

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
  const bodyByteCount = talkHeadByteCount + head.length + (payload?.length ?? 0);
  const at = output.reserve(frameHeadByteCount(bodyByteCount) + talkHeadByteCount);
  const { chunk } = output;
  chunk.put(talkHead, writeFrameHead(chunk.bytes, at, frameFlags.command, bodyByteCount));
  output.append(head);
  if (payload !== undefined) output.append(payload);
  return output.writable ? undefined : output.taken();
}
