/** Reads the replies and errors of requests whose types the requester does not have. */
import type { SchemaText } from "../../codec/schema.ts";
import type { Network } from "../../inspect/network/network.ts";
import { loadDecoder } from "../../inspect/schemas/payload-decoder.ts";
import { payloadFormatOf } from "../../inspect/schemas/payload-format.ts";
import type { Plexus } from "../../plexus/plexus.ts";
import { AnswerError } from "../../util/errors.ts";
import type { ServedType } from "./served-type.ts";

export interface Reply {
  readonly topic: string;
  readonly payload: Uint8Array;
  readonly sender: string | undefined;
  readonly schemaId: string | undefined;
}

/**
 * The schema that a reply names or, if it has no id, the one that its responder announces.
 * @param network For a type that lists only some of its responders.
 */
export async function schemaOfReply(
  plexus: Plexus,
  { responders }: ServedType,
  { topic, sender, schemaId }: Reply,
  network?: Network,
): Promise<SchemaText | undefined> {
  // Replies have no units, so only a binary one is worth a wait.
  if (!payloadFormatOf(topic).needsSchema) return undefined;
  if (schemaId === undefined) {
    const listed = responders.find(({ node }) => node === sender)?.answerSchema;
    return listed ?? (sender === undefined ? undefined : network?.schemaOf(topic, sender));
  }
  const { schemas } = plexus.internals.control.obtain();
  await schemas.find(topic, schemaId, undefined, sender);
  return schemas.get(schemaId);
}

/**
 * The codec of an error's data is not announced. It is JSON, or else taken for that of the reply.
 * @returns The same error, whose `data` is a JSON value instead of bytes.
 */
export async function withDecodedData(
  error: AnswerError,
  { responders }: ServedType,
  replyTopic: string,
): Promise<AnswerError> {
  const { message, status, thrownName, data: bytes } = error;
  if (!(bytes instanceof Uint8Array)) return error;
  const schema = responders.find((each) => each.failureSchema)?.failureSchema;
  for (const topic of [replyTopic.replace(/[^.]+$/, "json"), replyTopic]) {
    try {
      const data: unknown = JSON.parse((await loadDecoder(topic, schema)).toJson(bytes));
      return new AnswerError(message, { status, thrownName, data });
    } catch {
      // The next codec may read it.
    }
  }
  return new AnswerError(`${message} (its data cannot be read)`, { status, thrownName });
}
