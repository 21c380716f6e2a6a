import {
  callRoles,
  encodeCallMark,
  encodeOpenMark,
  frameOf,
  headsFor,
  timeoutIn,
  wholeMsOf,
} from "../../../src/protocol/requests/call-mark.ts";
import { messageTarget } from "../message-target.ts";
import { asciiTokens, type FuzzTarget, hexTokens } from "../target.ts";

const peer = "peer";
const payload = Uint8Array.of(1, 2, 3);

export const callMark: FuzzTarget = messageTarget({
  dictionary: [
    ...asciiTokens("\u0004peer", "0123456789abcdef"),
    ...hexTokens("01", "02", "03", "04", "00", "ffffffffffffff0f"),
  ],
  decode(bytes) {
    const heads = headsFor(bytes, peer);
    const frames = heads.map((head) => frameOf(head, payload));
    return { timeoutMs: timeoutIn(bytes), heads, frames };
  },
  encode({ timeoutMs, heads }) {
    if (timeoutMs === undefined) {
      const targets = heads.map((head) => ({ peer, head }));
      return encodeCallMark(callRoles.request, targets);
    }
    return wholeMsOf(timeoutMs) === timeoutMs ? encodeOpenMark(timeoutMs) : undefined;
  },
});
