/** Reads the keys of payloads, by the fields that the server or trusted programs have declared. */
import type { SchemaText } from "../../codec/schema.ts";
import { decodeValue } from "../../core/class-values.ts";
import { keyInField, type Neuron } from "../../core/neuron.ts";
import { identityOf, idOfSchema } from "../../core/schema-identity.ts";
import { codecNameOf } from "../../core/topic.ts";
import { Network } from "../../inspect/network/network.ts";
import { jsonTextOf } from "../../inspect/schemas/load-transcoder.ts";
import { payloadFormatOf } from "../../inspect/schemas/payload-format.ts";
import type { Plexus } from "../../plexus/plexus.ts";
import { Refusal } from "../../protocol/client/check-header.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";
import { obtain } from "../../util/collections/obtain.ts";
import { because } from "../../util/text/failure-reason.ts";
import type { Declaration } from "../catalog/declared-types.ts";
import { loadSharedDecoder } from "../catalog/shared-decoding.ts";

export interface KeyReader {
  /** Undefined for a type whose `keep` is a function. */
  readonly field: string | undefined;
  /** @throws {Refusal} */
  keyOf(payload: Uint8Array, schemaId: string | undefined): string;
}

interface KeySource {
  readonly field: string | undefined;
  readonly schema: SchemaText | undefined;
  readonly neuron?: Neuron;
}

const readersMax = 10_000;

export class TrustedKeys {
  readonly #plexus: Plexus;
  readonly #declarations: ReadonlyMap<string, Declaration>;
  readonly #isUntrusted: (sender: string) => boolean;
  /** By topic. A field is remembered while its programs restart. */
  readonly #announced = new Map<string, KeySource>();
  readonly #readers = new Map<string, Promise<KeyReader>>();
  /** Opened on demand, because every program then describes itself. */
  #network: Network | undefined;

  constructor(
    plexus: Plexus,
    declarations: ReadonlyMap<string, Declaration>,
    isUntrusted: (sender: string) => boolean,
  ) {
    this.#plexus = plexus;
    this.#declarations = declarations;
    this.#isUntrusted = isUntrusted;
  }

  /** @throws {Refusal} (rejects) if the keys of the topic cannot be read. */
  async readerOf(topic: string): Promise<KeyReader> {
    const source = this.#declaredOf(topic) ?? (await this.#announcedOf(topic));
    const id = `${topic} ${source.schema && idOfSchema(source.schema)} ${source.field}`;
    evictOldest(this.#readers, readersMax);
    return await obtain(this.#readers, id, () => loadKeyReader(topic, source));
  }

  close(): void {
    this.#network?.close();
  }

  #declaredOf(topic: string): KeySource | undefined {
    const { neuron, question } = this.#declarations.get(topic) ?? {};
    if (neuron === undefined) return undefined;
    const field = question?.keyField ?? neuron.keyField;
    if (field === undefined && !neuron.hasKeys) throw unenforceable(topic, "the type has no keys");
    return { field, neuron, schema: identityOf(neuron.codec).schema };
  }

  async #announcedOf(topic: string): Promise<KeySource> {
    this.#network ??= new Network(this.#plexus, { skipsCounters: true });
    await this.#network.ready;
    const { senders = [], listeners = [] } = this.#network.type(topic) ?? {};
    const sources = [
      ...listeners.map((use) => ({ ...use, field: use.requestKeyField })),
      ...[...listeners, ...senders].map((use) => ({
        ...use,
        field: use.kept ? use.kept.keyField : undefined,
      })),
    ].filter(({ node, field }) => field !== undefined && !this.#isUntrusted(node));
    const source = sources[0] ?? this.#announced.get(topic);
    if (source === undefined)
      throw unenforceable(topic, "its key field is unknown; add it to the server's types");
    if (sources.some(({ field }) => field !== source.field))
      throw unenforceable(topic, "programs disagree on its key field");
    this.#announced.set(topic, source);
    return source;
  }
}

/** The key of a decoded payload. @throws {Refusal} */
export function keyIn(value: unknown, field: string, topic: string): string {
  try {
    return keyInField(value, field, topic);
  } catch {
    throw new Refusal("payload", `the key ${field} must be a string or a number`, pointerTo(field));
  }
}

/** Undefined if the payload has no readable key, or its sender has named another. */
export function verifiedKey(
  reader: KeyReader,
  payload: Uint8Array,
  schemaId: string | undefined,
  sentKey: string | undefined,
): string | undefined {
  try {
    const key = reader.keyOf(payload, schemaId);
    return key === (sentKey ?? key) ? key : undefined;
  } catch {
    return undefined;
  }
}

async function loadKeyReader(topic: string, source: KeySource): Promise<KeyReader> {
  const { field, schema, neuron } = source;
  const decoder = await loadSharedDecoder(topic, schema).catch((cause: unknown) => {
    if (neuron === undefined) throw unenforceable(topic, because("it cannot be decoded", cause));
  });
  const { codecName } = payloadFormatOf(topic);
  const textOf = codecNameOf(topic) === "json" ? jsonTextOf : decoder?.toJson;
  const decode = (payload: Uint8Array): unknown => {
    try {
      // A schema may normalise the key, and a codec may modify the bytes.
      if (neuron !== undefined) return decodeValue(neuron, new Uint8Array(payload));
    } catch (cause) {
      // Another version of the type still has the field.
      if (field === undefined || decoder === undefined) throw cause;
    }
    return decoder?.decode(payload);
  };
  const keyOf = (payload: Uint8Array, schemaId: string | undefined): string => {
    // Readers decode Avro by the writer's schema, which could move the key.
    if (codecName === "avro" && schemaId && schemaId !== (schema && idOfSchema(schema)))
      throw unenforceable(topic, "the payload has another Avro schema than the server");
    try {
      const value = decode(payload);
      if (codecName === "json" && textOf) checkUniqueMembers(textOf(payload));
      return field === undefined && neuron ? neuron.keyOf(value) : keyIn(value, field ?? "", topic);
    } catch (cause) {
      if (cause instanceof Refusal) throw cause;
      throw new Refusal("payload", because("the key cannot be read", cause));
    }
  };
  return { field, keyOf };
}

/** Parsers disagree on which of two equal members counts. @param json Valid JSON. */
function checkUniqueMembers(json: string): void {
  const names = new Set<string>();
  let depth = 0;
  for (const [token, quoted, colon] of json.matchAll(/("[^"\\]*(?:\\.[^"\\]*)*")\s*(:)?|[{}]/g)) {
    if (quoted === undefined) depth += token === "{" ? 1 : -1;
    else if (colon !== undefined && depth === 1) {
      const name = String(JSON.parse(quoted));
      if (names.has(name))
        throw new Refusal("payload", "the payload has a member twice", pointerTo(name));
      names.add(name);
    }
  }
}

function pointerTo(field: string): string {
  return `/${field.replaceAll("~", "~0").replaceAll("/", "~1")}`;
}

function unenforceable(topic: string, why: string): Refusal {
  return new Refusal("forbidden", `the permission for ${topic} names keys, but ${why}`, "type");
}
