/** The commands `send`, `withdraw` and `ask`: the only code of the console that acts on the network. */

import {
  AnswerError,
  bytesCodec,
  Namespace,
  Neuron,
  NoAnswerError,
  type Plexus,
  Question,
  UsageError,
} from "plexo";
import type { MessageEvent, Monitor } from "plexo/monitor";
import type { Network, NetworkType, SchemaText, TypeListener, TypeSender } from "plexo/network";
import { payloadFormatOf } from "plexo/schemas";
import { deleteDurable, prepareStore, storeDurable } from "../store/durable-changes.ts";
import type { Asked, Commands, Input, Sent } from "./api.ts";
import type { Handlers } from "./calls.ts";
import { deviceCommandOf, isDeviceState } from "./device-states.ts";
import type { Eras } from "./eras.ts";
import { contentOf, encode, type Reader, type SchemaLoader } from "./payloads.ts";

export interface CommandOptions {
  readonly plexus: Plexus;
  readonly monitor: Monitor;
  readonly eras: Eras;
  readonly readSchema: SchemaLoader;
  readonly transportCount: number;
}

/** How long a command waits for a receiver, or for a reply. */
const timeoutMs = 10_000;

/** The transports are in one segment, so that the plexus forwards nothing between them. */
const oneTransportWarning =
  "the message went only through the first transport that may have a receiver";

export function createCommands(options: CommandOptions): Handlers<keyof Commands> {
  return {
    send: (input) => send(input, options),
    async withdraw({ topic, key }) {
      const { plexus, monitor } = options;
      const change = { topic, hasKeys: key !== undefined, key, sender: monitor.sender };
      return (await deleteDurable(plexus, change)) || monitor.withdraw(topic, { key });
    },
    ask: (input) => ask(input, options),
  };
}

async function send(
  input: Input<"send">,
  { plexus, monitor, eras, readSchema, transportCount }: CommandOptions,
): Promise<Sent> {
  const { topic } = input;
  if (isDeviceState(topic)) {
    const command = deviceCommandOf(topic, input.json);
    const advice = command === undefined ? "" : `; to change it, send ${command.topic}`;
    throw new Error(`nothing was sent: only its device reports this state${advice}`);
  }
  const { network } = monitor;
  const { listeners, senders, kept: announced } = typeOf(topic, network);
  // A type stays durable, and keeps its schema, while its programs are offline.
  const past = eras.current.types.get(topic);
  const remembered = announced === undefined && past?.kept?.isDurable ? past.kept : undefined;
  const kept = announced ?? remembered;
  const isDurable =
    remembered !== undefined ||
    [...senders, ...listeners].some((each) => each.kept && each.kept.isDurable);
  const hasSchema = listeners.some((each) => each.schema !== undefined);
  const readers = readersOf(hasSchema ? listeners : senders, network);
  if (isDurable && readers.every((each) => each.schema === undefined)) {
    readers.push({ name: "the last known schema", schema: past?.schema?.text });
  }
  const { payload, schema, warnings: refusals } = await encode(input, readers, readSchema);
  const warnings = transportCount > 1 ? [...refusals, oneTransportWarning] : refusals;
  const key = keyOf(input, kept?.hasKeys ? kept.keyField : undefined);
  const problem = isDurable ? prepareStore(plexus, topic) : undefined;
  if (problem !== undefined)
    throw new Error(
      `nothing was sent, because a restart would lose this durable value: ${problem}`,
    );
  // A kept value needs no receiver yet.
  if (kept === undefined) await awaitReceiver(plexus, topic);
  if (isDurable) {
    const { hasKeys = key !== undefined, staleAfterMs } = kept ?? {};
    const { sender } = monitor;
    await storeDurable(plexus, { topic, hasKeys, key, staleAfterMs, payload, schema, sender });
  } else await monitor.send(topic, payload, { key, schema });
  return {
    timeMs: monitor.nowMs,
    ...((kept !== undefined || key !== undefined) && { kept: key === undefined ? {} : { key } }),
    ...(warnings.length > 0 && { warnings }),
  };
}

/** @throws {Error} if the given key contradicts the value, which would then replace another one. */
function keyOf({ json, key }: Input<"send">, keyField: string | undefined): string | undefined {
  if (keyField === undefined) return key;
  // "as": any JSON value but null can be indexed.
  const field = (JSON.parse(json) as Record<string, unknown> | null)?.[keyField];
  if (typeof field !== "string" && !Number.isSafeInteger(field)) return key;
  const own = String(field);
  if (key === undefined || key === own) return own;
  throw new Error(`nothing was sent: the key is ${key}, but the field ${keyField} is ${own}`);
}

/** A publisher stores nothing for an absent subscriber, and a pair would deliver at any later time. */
async function awaitReceiver(plexus: Plexus, topic: string): Promise<void> {
  const signal = AbortSignal.timeout(timeoutMs);
  try {
    await plexus.ready(topic, { receivers: 1, watchers: true, signal });
  } catch (cause) {
    // A `UsageError` means that the transport cannot count its receivers, so there may be some.
    if (cause instanceof UsageError) return;
    if (!signal.aborted) throw cause;
    throw new Error(`nothing was sent: the console reaches no receiver of ${topic}`, { cause });
  }
}

async function ask(
  input: Input<"ask">,
  { plexus, monitor, readSchema }: CommandOptions,
): Promise<Asked> {
  const { topic } = input;
  const { network } = monitor;
  const { listeners } = typeOf(topic, network);
  const { answerTopic } = listeners.find((each) => each.answerTopic) ?? {};
  if (answerTopic === undefined) {
    return { durationMs: 0, reason: "nobody", message: `no program handles requests of ${topic}` };
  }
  const handlers = listeners.filter((each) => each.answerTopic === answerTopic);
  const responders = readersOf(handlers, network);
  const { payload, schema } = await encode(input, responders, readSchema);
  const question = new Question(rawNeuron(topic, schema), rawNeuron(answerTopic));
  let origin: ReplyOrigin = { topic: answerTopic, sender: undefined };
  const onSchemaId = (_reply: unknown, schemaId?: string, sender?: string): void => {
    origin = { topic: answerTopic, sender, schemaId };
  };
  const startMs = performance.now();
  try {
    const bytes = await plexus.ask(question, payload, { timeoutMs, onSchemaId });
    const durationMs = performance.now() - startMs;
    const index = handlers.findIndex(({ node }) => node === origin.sender);
    const replySchema = await schemaOfReply(origin, handlers[index], monitor);
    const reply = await contentOf(answerTopic, replySchema, bytes);
    const responderName = responders[index]?.name;
    return { durationMs, reply, ...(responderName !== undefined && { responderName }) };
  } catch (error) {
    const durationMs = performance.now() - startMs;
    if (error instanceof NoAnswerError) {
      return { durationMs, reason: error.reason, message: error.message };
    }
    if (!(error instanceof AnswerError)) throw error;
    const data = error.data === undefined ? "" : `: ${JSON.stringify(error.data)}`;
    return { durationMs, reason: "error", message: `${error.message}${data}` };
  }
}

type ReplyOrigin = Pick<MessageEvent, "topic" | "sender" | "schemaId">;

/** The schema that a reply names or, if it has no id, the one that its responder announces. */
async function schemaOfReply(
  origin: ReplyOrigin,
  responder: TypeListener | undefined,
  { schemas }: Monitor,
): Promise<SchemaText | undefined> {
  if (origin.schemaId === undefined) return responder?.answerSchema;
  // A reply is shown without units, so only a binary one is worth a wait.
  if (payloadFormatOf(origin.topic).needsSchema) await schemas.find(origin);
  return schemas.schemaOf(origin);
}

function typeOf(topic: string, network: Network): NetworkType {
  const type = network.type(topic);
  if (type !== undefined) return type;
  throw new Error(`nothing was sent: no program on the network describes ${topic} now`);
}

function readersOf(uses: readonly (TypeListener | TypeSender)[], network: Network): Reader[] {
  const names = new Map(network.nodes.map(({ id, name }) => [id, name]));
  return uses.map(({ node, schema }) => ({ name: names.get(node) ?? node, schema }));
}

/** @param announced The schema whose id its messages get. */
function rawNeuron(topic: string, announced?: SchemaText): Neuron<Uint8Array> {
  const parts = topic.split(".");
  const [type = "", name = ""] = parts.splice(-2);
  const descriptors = announced?.descriptorSet;
  const schema = announced && {
    ...announced,
    descriptorSet: descriptors === undefined ? undefined : Buffer.from(descriptors, "base64"),
    obstaclesFrom: () => [],
  };
  return new Neuron(type, new Namespace(parts.join(".")), { ...bytesCodec, name, schema });
}
