/** Finds what a definition breaks for programs with another one. */
import { compatible, Namespace, Neuron, type VersionObstacle } from "plexo";
import type { Network, TypeListener } from "plexo/network";
import { loadSchema } from "plexo/schemas";
import { because } from "../../../util/text/failure-reason.ts";
import { type Definition, isSame, type StoredSchema, storedFormOf } from "./definition.ts";

export interface Change extends VersionObstacle {
  readonly topic: string;
  /** The recorded version or the running program that it affects. */
  readonly against: string;
  /** True if it concerns the failure data of a question, which travels as replies do. */
  readonly isInFailure?: boolean;
  /** True if no message travels in this direction now. It still decides the order of deployment. */
  readonly isLatent?: boolean;
}

const directions = ["backward", "forward"] as const;
const anything: StoredSchema = { notation: "json-schema", json: {} };

/** @param newer Undefined if the topic was removed. */
export async function changesBetween(
  older: Definition,
  newer: Definition | undefined,
  against: string,
): Promise<readonly Change[]> {
  const { topic, reply, failure = { codec: "json" } } = older;
  const both = (reason: string): Change[] =>
    directions.map((direction) => ({ topic, against, direction, path: "", reason }));
  const compare = async (one: Definition, other: Definition): Promise<Change[]> => {
    if (isSame(one, other)) return [];
    // If the older version has no schema, only the keys can be compared.
    const [old, next] = one.schema ? [one.schema, other.schema] : [anything, anything];
    if (next === undefined) return both("its schema was removed, so nothing can be compared");
    return await Promise.all([neuronOf(one, old), neuronOf(other, next)])
      .then((pair) => compatible(...pair).obstacles.map((each) => ({ ...each, topic, against })))
      .catch((cause: unknown) => both(because("the schemas cannot be compared", cause)));
  };
  if (newer === undefined) return both("the topic was removed or renamed");
  const changes = await compare(older, newer);
  if (reply === undefined) return changes;
  if (reply !== newer.reply) {
    return [...changes, ...both(`its reply changes from ${reply} to ${newer.reply ?? "none"}`)];
  }
  // Adding a key breaks nothing: responders hand the requests of older programs back.
  if (older.key !== undefined && older.key !== newer.key) {
    changes.push(
      ...both(`the key of its requests changes from ${older.key} to ${newer.key ?? "none"}`),
    );
  }
  const { codec, schema } = newer.failure ?? { codec: "json" };
  const inFailure =
    codec === failure.codec
      ? await compare({ topic, schema: failure.schema }, { topic, schema })
      : both(`the codec changes from ${failure.codec} to ${codec}`);
  return [...changes, ...inFailure.map((each) => ({ ...each, isInFailure: true }))];
}

/** A neuron for `compatible`: it encodes nothing, and its `keep` only reads the key's fields. */
async function neuronOf({ topic, keep: key }: Definition, stored: StoredSchema): Promise<Neuron> {
  const text = stored.lines?.join("\n") ?? JSON.stringify(stored.json);
  const schema = await loadSchema({ notation: stored.notation, text });
  const [name = "", type = "", ...path] = topic.split(".").reverse();
  const codec = { name, schema, encode: () => new Uint8Array(), decode: () => ({}) };
  const keep =
    typeof key === "object"
      ? (value: object) =>
          key.map((field) => String(field.split(".").reduce(memberOf, value))).join()
      : key;
  return new Neuron<object>(type, new Namespace(path.reverse().join(".")), codec, { keep });
}

const memberOf = (value: unknown, name: string): unknown =>
  Reflect.get(Object(value) as object, name);

/**
 * Compares with each program that uses `topic`, in the direction in which its messages travel.
 * @param onUnchecked Called with each program that announces no schema.
 */
export async function changesOnNetwork(
  network: Network,
  topic: string,
  newer: Definition | undefined,
  onUnchecked: (program: string) => void,
): Promise<readonly Change[]> {
  const { senders = [], listeners = [] } = network.typeWithReaders(topic) ?? {};
  const repliers = network.types
    .flatMap((type) => type.listeners.filter(({ answerTopic }) => answerTopic === topic))
    .map(({ node, answerSchema }) => ({ node, schema: answerSchema }));
  const changes: Change[] = [];
  const users: readonly Partial<TypeListener>[] = [...listeners, ...senders, ...repliers];
  for (const [index, user] of users.entries()) {
    const isReader = index < listeners.length;
    const node = network.nodes.find(({ id }) => id === user.node);
    const program = `program ${node?.name ?? user.node}${node?.host ? ` on ${node.host}` : ""}`;
    const schema = storedFormOf(user);
    if (schema === undefined && newer?.schema !== undefined) onUnchecked(program);
    const failure = {
      codec: newer?.failure?.codec ?? "json",
      schema: storedFormOf({ schema: user.failureSchema }),
    };
    const older = {
      topic,
      schema,
      keep: keepOf(user, newer),
      reply: newer?.reply && user.answerTopic,
      key: user.requestKeyField,
      failure,
    };
    for (const each of await changesBetween(older, newer, program)) {
      const isLatent = (each.direction === "forward") !== (isReader && !each.isInFailure);
      changes.push({ ...each, isLatent });
    }
  }
  return changes;
}

/** What a program does not announce, such as a key of several fields, counts as unchanged. */
function keepOf(
  { kept }: Partial<TypeListener>,
  newer: Definition | undefined,
): Definition["keep"] {
  if (!kept) return kept === false ? undefined : newer?.keep;
  if (kept.keyField !== undefined) return [kept.keyField];
  return !kept.hasKeys || (typeof newer?.keep === "object" ? newer.keep : []);
}
