/**
 * The wire format in which a plexus describes itself and its types to observers, with its
 * validation.
 */

import type { SchemaText } from "../../codec/schema.ts";
import { Namespace } from "../../core/namespace.ts";
import { Neuron } from "../../core/neuron.ts";
import { isObject } from "../../util/checks/is-object.ts";
import { CodecError } from "../../util/errors.ts";
import { readObject } from "../control/json-object.ts";
import type { Trouble } from "./trouble-log.ts";

export type { SchemaText };

export type Description =
  | NodeDescription
  | TypeDescription
  | SchemaDescription
  | TroublesDescription;

export interface NodeDescription {
  readonly kind: "node";
  readonly name: string;
  /** The host name; "" where a program cannot know it, as in a browser. */
  readonly host: string;
  /** The version of plexo. */
  readonly version: string;
  /** The JavaScript runtime, with its version. */
  readonly runtime: string;
  /** The names of its external ganglia, without credentials. */
  readonly transports: readonly string[];
  /** How many types it uses. If fewer are described, it has exceeded the limit. */
  readonly typeCount: number;
  /** Its external ganglia, in the order of `transports`. */
  readonly links: readonly LinkDescription[];
  /** True if it subscribes to patterns, and so forwards topics that it does not know yet. */
  readonly hasPatterns?: boolean | undefined;
  /** The number of patterns. If fewer are described, filters hide the rest. */
  readonly patternCount?: number | undefined;
  /** Its monotonic clock when it sent this; `ActivityDescription` uses that clock. */
  readonly clockMs?: number | undefined;
  /** Its wall clock at the same time; timestamps use that clock. Only for a client. */
  readonly wallClockMs?: number | undefined;
  /** True while it is still serializing its schemas. */
  readonly isPartial?: boolean | undefined;
  /** True while no observer wants counters. Its troubles and the counts of its types are then old. */
  readonly hasOldCounts?: boolean | undefined;
}

/** One ganglion (transport) of a node, and the peers that it receives from. */
export interface LinkDescription {
  /** The id by which peers know this ganglion; absent if it has none. */
  readonly id?: string | undefined;
  /** The ids of the peers that it receives from; absent on a shared medium, such as multicast. */
  readonly hears?: readonly string[] | undefined;
  /**
   * On a shared medium, only nodes with the same realm receive each other's messages. A NATS
   * prefix, or the fingerprint of a multicast key.
   */
  readonly realm?: string | undefined;
  /** Peers that do not describe themselves: non-plexo clients. */
  readonly strangers?: readonly string[] | undefined;
  /** True if its filters exclude some types. */
  readonly isFiltered?: boolean | undefined;
  /** True if it is receive-only, like a pub/sub node without an address of its own. */
  readonly onlyListens?: boolean | undefined;
  /** True if it passes messages between its own peers, like a WebSocket server. */
  readonly relays?: boolean | undefined;
}

export interface TypeDescription {
  readonly kind: "type";
  readonly topic: string;
  /** How many messages the plexus has sent to other processes since it started. */
  readonly sentCount: number;
  /** The recent send rate; absent while it is unknown. */
  readonly perSecond?: number | undefined;
  /** When it sent the last message, by its own clock; absent if that was before it was observed. */
  readonly lastSentMs?: number | undefined;
  /** How many reactants it has. */
  readonly reactantCount: number;
  /** How often the reactants were called. */
  readonly deliveredCount: number;
  /** For how long no reactant has finished a call; absent if none is busy. */
  readonly busyMs?: number | undefined;
  /** How many messages are queued for the reactants. */
  readonly waitingCount: number;
  /** True if it is forwarded from one network to another. */
  readonly isForwarded?: boolean | undefined;
  /** The number of receivers, without passive subscribers; absent if the plexus cannot know it. */
  readonly receiverCount?: number | undefined;
  /** How many receivers `ready` waits for; absent if it does not wait. */
  readonly awaitedCount?: number | undefined;
  /** The reply topic for requests of this type; absent if the plexus has no handler for them. */
  readonly answerTopic?: string | undefined;
  /** The option `key` of its handler's question. */
  readonly requestKeyField?: string | undefined;
  /** The transports whose filters exclude this type. */
  readonly withheldFrom: readonly string[];
  /**
   * Present if `topic` is a pattern: `listens` if reactants subscribe to it, else `forwards`. A
   * pattern is described as a type without counts, so it passes the same filters as topics.
   */
  readonly patternUse?: string | undefined;
  /** Incoming messages per second; absent if the rate is unknown, or the messages have stopped. */
  readonly arrivalsPerSecond?: number | undefined;
  /** Absent for a type without traffic. */
  readonly activity?: ActivityDescription | undefined;
  /** False if the plexus knows the type as not kept. Absent if it does not know the type. */
  readonly kept?: KeptDescription | false | undefined;
  /** @internal Present once the plexus holds a history of its messages. */
  readonly historyMs?: number | undefined;
  /** True while no observer wants counters. It then has no rates, times or `activity`. */
  readonly hasOldCounts?: boolean | undefined;
}

/** How the values of a type are kept for late subscribers (the option `keep`). */
export interface KeptDescription {
  /** False for `keep: true`, which keeps a single value. */
  readonly hasKeys: boolean;
  /**
   * The only field that equals the key in the sender's values. Absent if there is none, if the type
   * is encrypted, or if the sender withholds its schemas.
   */
  readonly keyField?: string | undefined;
  readonly isDurable: boolean;
  readonly staleAfterMs?: number | undefined;
  /** @internal True for a durable type with `mismatch: "accept"`. */
  readonly acceptsMismatch?: boolean | undefined;
  /** How many values are kept. A key counts once for each sender that has it. */
  readonly keyCount: number;
}

/** Whether a plexus sends a type. After a restart it may serve stored values without sending any. */
export function isSender({
  sentCount,
  kept,
}: Pick<TypeDescription, "sentCount" | "kept">): boolean {
  return sentCount > 0 || (kept ? kept.keyCount > 0 : false);
}

/** What has happened to a type since the plexus started. Absent counts are 0. */
export interface ActivityDescription {
  readonly sent?: PaceDescription | undefined;
  readonly arrived?: PaceDescription | undefined;
  /** Messages that came through a ganglion. */
  readonly receivedCount?: number | undefined;
  /** Calls of reactants, or of the request handler, that have ended, and how many of them threw. */
  readonly finishedCount?: number | undefined;
  readonly failedCount?: number | undefined;
  readonly undecodableCount?: number | undefined;
  /** Values that `transmit` rejected because of their codec. */
  readonly unencodableCount?: number | undefined;
  /** Failed calls and undecodable messages since the last success. */
  readonly failingCount?: number | undefined;
  /** Present while a reactant or the handler is busy. */
  readonly stall?: StallDescription | undefined;
  /** Requests by outcome, as in `RequestStats`. */
  readonly asked?: Readonly<Record<string, number>> | undefined;
  readonly handled?: Readonly<Record<string, number>> | undefined;
}

/** The timing of messages. */
export interface PaceDescription {
  /** When a sample last showed a new message. */
  readonly lastMs: number;
  /** The recent average; absent after a single message or burst. */
  readonly intervalMs?: number | undefined;
  /** A longer pause is abnormal; absent if too few pauses are known. */
  readonly overdueMs?: number | undefined;
}

interface StallDescription {
  /** No call has finished since this time. */
  readonly sinceMs: number;
  /** The longest stall that has ended. */
  readonly longestMs: number;
}

/** The recent incidents of one topic or, without `topic`, of the connections. */
interface TroublesDescription {
  readonly kind: "troubles";
  readonly topic?: string | undefined;
  readonly troubles: readonly Trouble[];
  /** When the plexus sent this, by its own clock. */
  readonly toldMs?: number | undefined;
}

export interface IdentifiedSchema extends SchemaText {
  /** As in the messages that were encoded with it. A reader must check it. */
  readonly id: string;
}

/** The schema that describes all messages of a plexus. Its notation is "" if there is no such schema. */
export interface AnnouncedSchemas extends SchemaText {
  /** As in the messages that were encoded with it. */
  readonly id?: string | undefined;
  /** The other schemas of its messages and stored values, oldest first. */
  readonly versions?: readonly IdentifiedSchema[] | undefined;
  /** The schemas of other senders that have last come with messages. */
  readonly received?: readonly IdentifiedSchema[] | undefined;
  /** True for a tool that sends bytes under the schemas of other programs, and reads by none of them. */
  readonly isRaw?: boolean | undefined;
}

/** Separate from the type's description, which is sent again whenever its counts change. */
interface SchemaDescription extends AnnouncedSchemas {
  readonly kind: "schema";
  readonly topic: string;
  /** The schema of the data in the errors of the plexus's handler. */
  readonly failure?: SchemaText | undefined;
  /** The schema of a client that may only read the type. Its WebSocket server has moved it here. */
  readonly readerSchema?: SchemaText | undefined;
  /** Present with `failure`, which only those may see who may see the reply type. */
  readonly answerTopic?: string | undefined;
}

type Check = (value: unknown) => boolean;

const isText: Check = (value) => typeof value === "string";
const isNumber: Check = (value) => Number.isFinite(value) && (value as number) >= 0;
const isCount: Check = (value) => Number.isSafeInteger(value) && isNumber(value);
/** Within the range of a `Date`. */
const isTime: Check = (value) => isNumber(value) && (value as number) <= 8.64e15;
const optional = (check: Check): Check => {
  return (value) => value === undefined || check(value);
};
const isListOf = (check: Check): Check => {
  return (value) => Array.isArray(value) && value.every(check);
};
const isTexts = isListOf(isText);
const isFlag: Check = (value) => typeof value === "boolean";
const hasShape = <T>(checks: Checks<T>): Check => {
  return (value) => isObject(value) && passes(value, checks);
};

const linkChecks: Checks<LinkDescription> = {
  id: optional(isText),
  hears: optional(isTexts),
  realm: optional(isText),
  strangers: optional(isTexts),
  isFiltered: optional(isFlag),
  onlyListens: optional(isFlag),
  relays: optional(isFlag),
};

const nodeChecks: Checks<NodeDescription> = {
  kind: isText,
  name: isText,
  host: isText,
  version: isText,
  runtime: isText,
  transports: isTexts,
  typeCount: isCount,
  links: isListOf(hasShape(linkChecks)),
  hasPatterns: optional(isFlag),
  patternCount: optional(isCount),
  clockMs: optional(isNumber),
  wallClockMs: optional(isTime),
  isPartial: optional(isFlag),
  hasOldCounts: optional(isFlag),
};

const schemaTextChecks: Checks<SchemaText> = {
  notation: isText,
  text: isText,
  typeName: optional(isText),
  descriptorSet: optional(isText),
};

const schemaChecks: Checks<SchemaDescription> = {
  ...schemaTextChecks,
  id: optional(isText),
  versions: optional(isListOf(hasShape<IdentifiedSchema>({ ...schemaTextChecks, id: isText }))),
  received: optional(isListOf(hasShape<IdentifiedSchema>({ ...schemaTextChecks, id: isText }))),
  isRaw: optional(isFlag),
  kind: isText,
  topic: isText,
  readerSchema: optional(hasShape(schemaTextChecks)),
  failure: optional(hasShape(schemaTextChecks)),
  answerTopic: optional(isText),
};

const isPace = hasShape<PaceDescription>({
  lastMs: isNumber,
  intervalMs: optional(isNumber),
  overdueMs: optional(isNumber),
});
const isCounts: Check = (value) => isObject(value) && Object.values(value).every(isCount);

const activityChecks: Checks<ActivityDescription> = {
  sent: optional(isPace),
  arrived: optional(isPace),
  receivedCount: optional(isCount),
  finishedCount: optional(isCount),
  failedCount: optional(isCount),
  undecodableCount: optional(isCount),
  unencodableCount: optional(isCount),
  failingCount: optional(isCount),
  stall: optional(hasShape<StallDescription>({ sinceMs: isNumber, longestMs: isNumber })),
  asked: optional(isCounts),
  handled: optional(isCounts),
};

/** Whether a value is a valid `KeptDescription`. */
export const isKeptDescription: Check = hasShape<KeptDescription>({
  hasKeys: isFlag,
  keyField: optional(isText),
  isDurable: isFlag,
  staleAfterMs: optional((value) => isCount(value) && value !== 0),
  acceptsMismatch: optional(isFlag),
  keyCount: isCount,
});

const typeChecks: Checks<TypeDescription> = {
  kind: isText,
  topic: isText,
  sentCount: isCount,
  perSecond: optional(isNumber),
  lastSentMs: optional(isTime),
  reactantCount: isCount,
  deliveredCount: isCount,
  busyMs: optional(isNumber),
  waitingCount: isCount,
  isForwarded: optional(isFlag),
  receiverCount: optional(isCount),
  awaitedCount: optional(isCount),
  requestKeyField: optional(isText),
  answerTopic: optional(isText),
  withheldFrom: isTexts,
  patternUse: optional(isText),
  arrivalsPerSecond: optional(isNumber),
  activity: optional(hasShape(activityChecks)),
  kept: optional((value) => value === false || isKeptDescription(value)),
  historyMs: optional(isCount),
  hasOldCounts: optional(isFlag),
};

const troubleChecks: Checks<Trouble> = {
  what: isText,
  code: optional(isText),
  message: isText,
  count: isCount,
  lastMs: isTime,
  ganglion: optional(isText),
  remote: optional(isText),
  peerNode: optional(isText),
  isAtReactant: optional(isFlag),
};

const troublesChecks: Checks<TroublesDescription> = {
  kind: isText,
  topic: optional(isText),
  troubles: isListOf(hasShape(troubleChecks)),
  toldMs: optional(isNumber),
};

type Checks<T> = Readonly<Record<keyof T, Check>>;

/** Unknown fields are ignored: a later version may have more. */
function passes(value: Readonly<Record<string, unknown>>, checks: Record<string, Check>): boolean {
  // Avoids `Object.entries`: this runs for thousands of descriptions per second.
  for (const name in checks) if (checks[name]?.(value[name]) !== true) return false;
  return true;
}

const checksOf: Readonly<Record<string, Record<string, Check>>> = {
  node: nodeChecks,
  type: typeChecks,
  schema: schemaChecks,
  troubles: troublesChecks,
};

/** Returns undefined for anything but a description, and for kinds that a later version may add. */
function readDescription(bytes: Uint8Array): Description | undefined {
  const value = readObject(bytes);
  const kind = value?.["kind"];
  if (value === undefined || typeof kind !== "string" || !Object.hasOwn(checksOf, kind)) {
    return undefined;
  }
  // "as": the checks are typed by the same interfaces.
  return passes(value, checksOf[kind] ?? {}) ? (value as unknown as Description) : undefined;
}

/** The key of a description. The keys cannot collide: a topic contains a dot, and no space. */
export const keyOf = {
  node: "",
  type: (topic: string): string => topic,
  schema: (topic: string): string => `${topic} schema`,
  troubles: (topic: string = ""): string => `${topic} troubles`,
} as const;

const descriptionCodec: Neuron<Description>["codec"] = {
  name: "json",
  encode: (description) => new TextEncoder().encode(JSON.stringify(description)),
  decode: (bytes) => {
    const description = readDescription(bytes);
    if (description !== undefined) return description;
    throw new CodecError("a plexus has described itself in an unknown format");
  },
};

/** Its topic is `networkTopic`. */
export const networkNeuron: Neuron<Description> = new Neuron(
  "Network",
  new Namespace("$plexo"),
  descriptionCodec,
  {
    keep: (description) => {
      if (description.kind === "node") return keyOf.node;
      if (description.kind === "troubles") return keyOf.troubles(description.topic);
      return keyOf[description.kind](description.topic);
    },
  },
);
