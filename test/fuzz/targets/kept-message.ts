import { decodeKeptMessage, encodeKeptMessage } from "../../../src/protocol/kept/control-codec.ts";
import type { KeptMessage } from "../../../src/protocol/kept/control-messages.ts";
import { messageTarget } from "../message-target.ts";
import { asciiTokens, type FuzzTarget, hexTokens } from "../target.ts";

export const keptMessage: FuzzTarget = messageTarget<KeptMessage | undefined>({
  dictionary: [
    ...asciiTokens("a.json"),
    ...hexTokens("0100", "0200", "0300", "0400", "0500", "0011223344556677", "ffffffffffffff0f"),
  ],
  decode: decodeKeptMessage,
  encode: (message) => message && encodeKeptMessage(message),
});
