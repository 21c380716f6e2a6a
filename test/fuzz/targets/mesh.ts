import { createHmac } from "node:crypto";
import { decodeBeacon, encodeBeacon, type Signer } from "../../../src/protocol/mesh/beacon.ts";
import { decodeGossip, encodeGossip } from "../../../src/protocol/mesh/gossip.ts";
import { messageTarget } from "../message-target.ts";
import { asciiTokens, type FuzzTarget, hexTokens } from "../target.ts";

const sign: Signer = (bytes) => createHmac("sha256", "key").update(bytes).digest();

export const beacon: FuzzTarget = messageTarget({
  dictionary: [...asciiTokens("PLXM", "cellar"), ...hexTokens("0100", "0104", "15e0", "0000")],
  decode: (bytes) => ({ plain: decodeBeacon(bytes, undefined), keyed: decodeBeacon(bytes, sign) }),
  encode: ({ keyed }) =>
    keyed.mismatch === "other-key"
      ? undefined
      : encodeBeacon(keyed, keyed.mismatch ? undefined : sign),
});

export const gossip: FuzzTarget = messageTarget({
  dictionary: hexTokens("0011223344556677", "7f000001", "e02b", "ff01", "8002", "ffff03", "808004"),
  decode: decodeGossip,
  encode: encodeGossip,
});
