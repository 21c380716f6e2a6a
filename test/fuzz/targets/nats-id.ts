import { isDeepStrictEqual } from "node:util";
import type { Label } from "../../../src/protocol/message-id.ts";
import {
  idBlockByteCount,
  idFromText,
  idTextOf,
  readIdBlock,
  writeIdBlock,
} from "../../../src/protocol/nats-headers.ts";
import { messageTarget } from "../message-target.ts";
import { asciiTokens, Finding, type FuzzTarget } from "../target.ts";

/** The value of the header. The same id can also be read from a complete block of headers. */
export const natsId: FuzzTarget = messageTarget<Label>({
  dictionary: asciiTokens("0", "f", "00000000000000", "001fffffffffffff"),
  hasOneForm: true,
  decode(bytes) {
    const id = idFromText(Buffer.from(bytes).toString("latin1"));
    const block = new Uint8Array(idBlockByteCount);
    writeIdBlock(block, 0, id, -1);
    const fromBlock = readIdBlock(block, 0, block.length);
    if (isDeepStrictEqual(fromBlock, { ...id, topicHash: -1, schema: undefined })) return id;
    throw new Finding("readers agree", `${JSON.stringify(fromBlock)} in a block`);
  },
  encode: (id) => Uint8Array.from(idTextOf(id), (digit) => digit.charCodeAt(0)),
});
