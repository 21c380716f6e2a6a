/** The console's adapter of the catalog: the only code of the console that acts on the network. */
import { Buffer } from "node:buffer";
import { AnswerError, NoAnswerError, type Plexus, UsageError } from "plexo";
import type { Monitor } from "plexo/monitor";
import type { Network, SchemaText } from "plexo/network";
import { loadDecoder } from "plexo/schemas";
import { lossMark } from "../../core/loss-mark.ts";
import { idOfSchema } from "../../core/schema-identity.ts";
import { reasonOf } from "../../util/text/failure-reason.ts";
import type { Catalog } from "../catalog/catalog.ts";
import { deviceCommandOf, isDeviceState } from "../catalog/device-states.ts";
import { fallbackTopic, heldFallbackText } from "../catalog/fallbacks.ts";
import { Rejection } from "../catalog/rejection.ts";
import type { Encoded, ServedType } from "../catalog/served-type.ts";
import type { Asked, Commands, Content, Input, Output, RowId, Sent } from "./api.ts";
import type { Handlers } from "./calls.ts";

export interface CommandOptions {
  readonly plexus: Plexus;
  readonly monitor: Monitor;
  readonly catalog: Catalog;
  readonly transportCount: number;
}

/** How long a command waits for a receiver, or for a reply. */
const timeoutMs = 10_000;
/** How long a person waits for "Sent". A stalled subscriber must not hide the result for longer. */
const flushMsMax = 2_000;

const shownCharactersMax = 256 * 1024;
const startLength = 2_000;
const hexBytesMax = 256;

/** The transports are in one segment, so that the plexus forwards nothing between them. */
const oneTransportWarning =
  "the message went only through the first transport that may have a receiver";
const unflushedWarning =
  "a subscriber or broker has not confirmed the message, so it may arrive late, or never";

export function createCommands(options: CommandOptions): Handlers<keyof Commands> {
  return {
    check: (input) => check(input, options.catalog),
    send: (input) => send(input, options),
    withdraw: (input) => withdraw(input, options),
    remove: (input) => remove(input, options),
    ask: (input) => ask(input, options),
  };
}

async function check({ topic, json }: Input<"check">, catalog: Catalog): Promise<Output<"check">> {
  try {
    await catalog.check(await typeOf(topic, catalog), json);
    return [];
  } catch (error) {
    // The form gives its key only when it sends.
    if (error instanceof Rejection && error.code === "malformed") return [];
    if (!(error instanceof Rejection) || error.code !== "invalid") throw error;
    return error.errors ?? [{ pointer: "", detail: error.message }];
  }
}

async function send(
  input: Input<"send">,
  { plexus, monitor, catalog, transportCount }: CommandOptions,
): Promise<Sent> {
  const { topic } = input;
  if (isDeviceState(topic)) {
    const command = deviceCommandOf(input.json);
    const advice = command === undefined ? "" : `; to change it, send ${command.topic}`;
    throw new Error(`nothing was sent: only its device reports this state${advice}`);
  }
  const { network } = monitor;
  const type = await typeOf(topic, catalog);
  const schema =
    input.schema === undefined ? undefined : { notation: "json-schema", text: input.schema };
  const encoded = await catalog.check(type, input.json, input.key, schema);
  const { key } = encoded;
  // A kept value needs no receiver yet.
  if (type.kept === undefined) {
    if (catalog.withFollowers(topic, network.type(topic)) === undefined) throw notDescribed(topic);
    await awaitReceiver(plexus, topic);
  } else if (!type.keeps(key)) {
    throw new Error(`nothing was sent: a value of ${topic} needs a key`);
  }
  const since = lossMark();
  await catalog.publish(type, encoded, { monitor });
  const timeMs = monitor.nowMs;
  const warnings = [...encoded.warnings, ...refusalsOf(topic, encoded, network)];
  if (transportCount > 1) warnings.push(oneTransportWarning);
  // A durable value is stored by now, and outlives this process.
  if (!type.kept?.isDurable && !(await isFlushed(catalog, since))) warnings.push(unflushedWarning);
  return {
    timeMs,
    ...(type.kept !== undefined && { kept: key === undefined ? {} : { key } }),
    ...(warnings.length > 0 && { warnings }),
  };
}

/** In `plexo serve`, the transports belong to the catalog's plexus, not to the console's. */
async function isFlushed({ plexus }: Catalog, since: number): Promise<boolean> {
  try {
    await plexus.flush({ signal: AbortSignal.timeout(flushMsMax), since });
    return true;
  } catch {
    return false;
  }
}

async function withdraw(
  { topic, key }: Input<"withdraw">,
  { catalog, monitor }: CommandOptions,
): Promise<Output<"withdraw">> {
  if (!(await catalog.withdraw(topic, key, { monitor }))) return false;
  const warning = catalog.reportRemaining(topic, key);
  return warning === undefined ? true : { warning };
}

async function remove(
  { stale, settings }: Input<"remove">,
  { catalog, monitor }: CommandOptions,
): Promise<null> {
  if (catalog.lastValues === undefined) throw new Error("only plexo serve can remove values");
  const freshOf = ({ topic, key }: RowId) => catalog.valueInUse(topic, key);
  const used = stale.find(freshOf);
  if (used !== undefined) {
    const why = used.topic === fallbackTopic ? heldFallbackText : "a fresh value has arrived";
    throw new Error(`nothing was removed: ${why}`);
  }
  // Without the site's setting, a running program's older value would take effect.
  for (const { topic, key = "" } of settings) {
    const other = catalog.valueOutlivingDeletion(topic, key);
    if (other === undefined) continue;
    throw new Error(
      `nothing was removed: ${stillPublished(topic, other.entry.sender, monitor.network)}`,
    );
  }
  await Promise.all(stale.map(({ topic, key }) => catalog.remove(topic, key, { monitor })));
  // A device that has just come back still needs its settings.
  if (stale.some(freshOf))
    throw new Error("a fresh value has arrived; it stays, and no setting was deleted");
  for (const { topic, key } of settings) {
    await catalog.withdraw(topic, key, { monitor });
    // A program that has ended may have left a value of its own.
    await catalog.remove(topic, key, { monitor });
  }
  for (const setting of settings) {
    const entry = freshOf(setting)?.entry;
    if (entry === undefined) continue;
    throw new Error(stillPublished(setting.topic, entry.sender, monitor.network));
  }
  return null;
}

function stillPublished(topic: string, sender: string | undefined, network: Network): string {
  const owner = sender === undefined ? "another program" : nameOf(sender, network);
  return `${owner} still publishes its own value of ${topic}; withdraw it in that program`;
}

/** Names the subscribers whose version of the type has refused the value. */
function refusalsOf(topic: string, { formats }: Encoded, network: Network): string[] {
  const accepting = new Set(formats.map(({ schema }) => schema && idOfSchema(schema)));
  return (network.type(topic)?.listeners ?? [])
    .filter(({ schema }) => schema !== undefined && !accepting.has(idOfSchema(schema)))
    .map(({ node }) => `${nameOf(node, network)} does not accept this`);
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
  { topic, json }: Input<"ask">,
  { plexus, monitor, catalog }: CommandOptions,
): Promise<Asked> {
  const type = await typeOf(topic, catalog);
  const encoded = await catalog.check(type, json);
  const startMs = performance.now();
  try {
    const reply = await catalog.ask(type, encoded, { plexus, timeoutMs });
    return {
      durationMs: performance.now() - startMs,
      reply: await contentOf(reply.topic, reply.schema, reply.payload),
      ...(reply.sender !== undefined && { responderName: nameOf(reply.sender, monitor.network) }),
    };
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

async function typeOf(topic: string, catalog: Catalog): Promise<ServedType> {
  const type = await catalog.lookUp(topic);
  if (type === undefined) throw notDescribed(topic);
  return type;
}

function notDescribed(topic: string): Error {
  return new Error(`nothing was sent: no program on the network describes ${topic} now`);
}

function nameOf(node: string, network: Network): string {
  return network.nodes.find(({ id }) => id === node)?.name ?? node;
}

/** Never rejects: a payload that cannot be decoded is shown as bytes, with the reason. */
async function contentOf(
  topic: string,
  schema: SchemaText | undefined,
  payload: Uint8Array,
): Promise<Content> {
  const byteCount = payload.length;
  try {
    const json = (await loadDecoder(topic, schema)).toJson(payload);
    if (json.length <= shownCharactersMax) return { kind: "json", json, byteCount };
    return { kind: "huge", start: json.slice(0, startLength), byteCount };
  } catch (error) {
    const hex = Buffer.from(payload.subarray(0, hexBytesMax)).toString("hex");
    return { kind: "bytes", hex, why: reasonOf(error), byteCount };
  }
}
