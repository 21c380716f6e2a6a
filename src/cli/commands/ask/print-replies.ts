/** Sends the request of `plexo ask` through the catalog, and prints its replies. */
import { AnswerError, type NoAnswerError, type Plexus } from "plexo";
import type { SchemaText } from "plexo/network";
import { type Decoder, loadDecoder } from "plexo/schemas";
import type { Catalog, EncodedRequest } from "../../../server/catalog/catalog.ts";
import { rawQuestion } from "../../../server/catalog/raw-question.ts";
import { schemaOfReply, withDecodedData } from "../../../server/catalog/replies.ts";
import type { ServedType } from "../../../server/catalog/served-type.ts";
import { onOneLine } from "../../../util/text/one-line.ts";
import type { LineOutput } from "../../output/line-output.ts";
import { codecNameOf } from "../../payload/payload-text.ts";
import { lineOfPayload, loadSchemalessDecoder, printPayload } from "../../payload/print-payload.ts";

interface Request {
  readonly catalog: Catalog;
  readonly type: ServedType;
  readonly answerTopic: string;
  readonly encoded: EncodedRequest;
  readonly askOptions: Parameters<Plexus["ask"]>[2];
}

/** @throws {AnswerError} with the handler's data in its message. @throws {NoAnswerError} */
export async function printReply(request: Request, output: LineOutput): Promise<true> {
  const { catalog, type, answerTopic, encoded, askOptions } = request;
  const schemaless = await loadSchemalessDecoder(answerTopic);
  const reply = await catalog.ask(type, encoded, { ...askOptions, answerTopic }).catch(withData);
  const decoder = schemaless ?? (await decoderOf(answerTopic, reply.schema));
  void output.write(lineOfPayload(codecNameOf(answerTopic), reply.payload, decoder));
  return true;
}

/** @returns True if there was a reply. */
export async function printAllReplies(request: Request, output: LineOutput): Promise<boolean> {
  const { catalog, type, answerTopic: topic, encoded, askOptions } = request;
  const { plexus } = catalog;
  const schemaless = await loadSchemalessDecoder(topic);
  const schemaIds = new WeakMap<Uint8Array, string | undefined>();
  const onSchemaId = (reply: unknown, id?: string): void => {
    if (reply instanceof Uint8Array) schemaIds.set(reply, id);
  };
  const replyMembers = async (payload: Uint8Array, sender: string): Promise<string> => {
    const reply = { topic, payload, sender, schemaId: schemaIds.get(payload) };
    const decoder =
      schemaless ?? (await decoderOf(topic, await schemaOfReply(plexus, type, reply)));
    return printPayload(codecNameOf(topic), payload, decoder);
  };
  const question = rawQuestion(type.topic, encoded.schema, topic);
  const options = { ...askOptions, key: encoded.requestKey, onSchemaId };
  const replies = plexus.askAll(question, encoded.payload, options);
  const stop = (): Promise<unknown> => replies.return();
  void output.readerGone.then(stop, stop);
  let isAnswered = false;
  for await (const { sender = "", value, error } of replies) {
    isAnswered ||= value !== undefined;
    const members = await (value ? replyMembers(value, sender) : errorMembers(error, request));
    await output.write(`{"sender":"${sender}",${members}}`);
  }
  return isAnswered;
}

/** Undefined if the reply is printed as bytes. The handler has run, so a missing library must not cost its reply. */
async function decoderOf(topic: string, schema?: SchemaText): Promise<Decoder | undefined> {
  return schema && (await loadDecoder(topic, schema).catch(() => undefined));
}

async function errorMembers(error: AnswerError | NoAnswerError, request: Request): Promise<string> {
  const { message, data }: { message: string; data?: unknown } =
    error instanceof AnswerError
      ? await withDecodedData(error, request.type, request.answerTopic)
      : error;
  return onOneLine(JSON.stringify({ error: message, data }).slice(1, -1));
}

function withData(error: unknown): never {
  if (!(error instanceof AnswerError) || error.data === undefined) throw error;
  throw new AnswerError(`${error.message}: ${JSON.stringify(error.data)}`, { cause: error });
}
