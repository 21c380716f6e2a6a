import { inspect, isDeepStrictEqual } from "node:util";
import type { MessageFields } from "../../../src/protocol/compact/fields.ts";
import { decodeTopic } from "../../../src/protocol/decode-topic.ts";
import { readAnyLayout } from "../../../src/protocol/envelope/any-layout.ts";
import { type EnvelopeFields, noFields } from "../../../src/protocol/envelope/fields.ts";
import { readUsualLayout } from "../../../src/protocol/envelope/usual-layout.ts";
import { EnvelopeReader } from "../../../src/protocol/envelope.ts";
import type { Label } from "../../../src/protocol/message-id.ts";
import { Span } from "../../../src/protocol/span.ts";
import { PeerError } from "../../../src/util/errors.ts";
import { encodeEnvelope } from "../../support/envelope/encode-envelope.ts";
import {
  type ReferenceEnvelope,
  readByReference,
} from "../../support/envelope/reference-reader.ts";
import { messageTarget } from "../message-target.ts";
import { asciiTokens, Finding, type FuzzTarget, hexTokens } from "../target.ts";

interface Envelope {
  readonly topic: string;
  readonly payload: Uint8Array;
  readonly id: Label | undefined;
  readonly fields: MessageFields | undefined;
}

export const envelope: FuzzTarget = messageTarget<Envelope>({
  dictionary: [
    ...asciiTokens("dev.plexo.A.json\0", "a\0"),
    // Pointers: to a struct of 2 pointers, with 3 words of data, and of 3; to lists; far and double far.
    ...hexTokens(
      "0000000000000200",
      "0000000003000200",
      "0000000003000300",
      "010000000a000000",
      "0500000012000000",
    ),
    ...hexTokens("0200000000000000", "0200000001000000", "0600000001000000", "0a00000001000000"),
    ...hexTokens("0000000000000000", "ffffffffffffffff", "01000000", "feffffff", "fdffffff"),
  ],
  decode(bytes) {
    checkShortWay(bytes);
    const reader = new EnvelopeReader();
    const refusal = refusalOf(() => {
      reader.read(Span.of(bytes));
      decodeTopic(reader.topic);
    });
    compare(refusal === undefined ? reader : undefined, readByReference(bytes));
    if (refusal !== undefined) throw refusal;
    const { originHigh, originLow, sequence, hops } = reader;
    return {
      topic: decodeTopic(reader.topic),
      payload: reader.payload,
      id: reader.labelled ? { originHigh, originLow, sequence, hops } : undefined,
      fields: reader.fields,
    };
  },
  encode: ({ topic, payload, id, fields }) => encodeEnvelope(topic, payload, id, fields),
});

function refusalOf(read: () => void): PeerError | undefined {
  try {
    read();
    return undefined;
  } catch (error) {
    if (error instanceof PeerError) return error;
    throw error;
  }
}

/** If the reader for the usual layout accepts the bytes, the general one must give the same result. */
function checkShortWay(bytes: Uint8Array): void {
  const shortly = noFields();
  if (!readUsualLayout(Span.of(bytes), shortly)) return;
  const atLength = noFields();
  const refusal = refusalOf(() => readAnyLayout(Span.of(bytes), atLength));
  if (refusal === undefined && isDeepStrictEqual(said(shortly), said(atLength))) return;
  throw new Finding(
    "readers agree",
    `the short way: ${inspect(said(shortly))}, the long way: ${inspect(refusal ?? said(atLength))}`,
  );
}

/** The fields without the position of their bytes. */
function said({ topic, payload, ...id }: EnvelopeFields): unknown {
  return { topic: topic.bytes, payload: payload.bytes, ...id };
}

/** Compares the results of two readers. Undefined means that the bytes were refused. */
function compare(
  reader: EnvelopeReader | undefined,
  reference: ReferenceEnvelope | undefined,
): void {
  const ours = reader && {
    topic: reader.topic.bytes,
    payload: reader.payload,
    id: reader.labelled ? referenceIdOf(reader) : undefined,
  };
  if (isDeepStrictEqual(ours, reference)) return;
  throw new Finding("readers agree", `${inspect(ours)}, the reference ${inspect(reference)}`);
}

function referenceIdOf({ originHigh, originLow, sequence, hops }: Label): ReferenceEnvelope["id"] {
  const origin =
    (BigInt.asUintN(32, BigInt(originHigh)) << 32n) | BigInt.asUintN(32, BigInt(originLow));
  return { origin, sequence: BigInt(sequence), hops };
}
