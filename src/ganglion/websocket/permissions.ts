/** What a WebSocket client may do. */
import { isDeepStrictEqual, types } from "node:util";
import { type Neuron, topicOf } from "../../core/neuron.ts";
import { Question } from "../../core/question.ts";
import { checkPattern, matches, type TopicPattern, TopicSet } from "../../core/topic.ts";
import { wrongArgument } from "../../util/checks/arguments.ts";
import { checkOptions, type OptionTable } from "../../util/checks/options.ts";
import { UsageError } from "../../util/errors.ts";

/** A type with all its keys, or with only some. */
type Permitted<Type> = Type | { readonly type: Type; readonly keys: readonly string[] };

/**
 * What `authorize` returns. Anything that it does not list is forbidden. An entry `{ type, keys }` permits
 * only those keys, and only to clients of a `ClientServer`. Other servers refuse the type.
 */
export interface Permissions<User = unknown> {
  /**
   * Who the client is, for `userOf`. A client that reconnects as another user is refused. An object
   * is identified by its `sub` or `id`, or else by all its members but `role` and `roles`.
   */
  readonly user?: User | undefined;
  /**
   * The name that others see as its `senderName`. Default: the name of the client's plexus, marked
   * with `(client)`.
   */
  readonly name?: string | undefined;
  /** The types that it may publish, and the requests that it may make. It gets its own replies. */
  readonly send?: readonly Permitted<Neuron | Question | TopicPattern>[] | undefined;
  /** The types that it may subscribe to, also as state. */
  readonly receive?: readonly Permitted<Neuron | TopicPattern>[] | undefined;
  /** The requests that it may handle. A pattern must match the request type and the reply type. */
  readonly answer?: readonly Permitted<Question | TopicPattern>[] | undefined;
  /**
   * Lets it use `Network` and `plexo why`. It then sees the names, hosts and connection errors of all
   * programs, but only the types that it may send or receive.
   */
  readonly seesNetwork?: boolean | undefined;
  /**
   * For your own bridges and loggers. A trusted client may forward messages in the name of any
   * sender, and can subscribe to the requests and replies of others.
   */
  readonly isTrusted?: boolean | undefined;
  /**
   * When the login ends. The server then closes the connection or event stream, and the client
   * reconnects with its current token. A time in the past refuses the client.
   */
  readonly expiresAt?: Date | undefined;
}

const table: OptionTable<Omit<Permissions, "user" | "expiresAt">> = {
  name: "a string",
  send: "an array",
  receive: "an array",
  answer: "an array",
  seesNetwork: "a boolean",
  isTrusted: "a boolean",
};

/** A list of topics and patterns. */
class Targets {
  readonly list: readonly TopicPattern[];
  readonly #set = new TopicSet();

  constructor(list: readonly TopicPattern[]) {
    this.list = [...new Set(list)].sort();
    for (const target of list) {
      checkPattern(target);
      this.#set.add(target);
    }
  }

  has(topic: string): boolean {
    return this.#set.has(topic);
  }
}

type Action = "send" | "receive" | "answer";

/** One entry of a list of permissions. */
interface Entry {
  readonly target: TopicPattern;
  /** Undefined for all keys. */
  readonly keys: ReadonlySet<string> | undefined;
}

/** @throws {UsageError} */
function entriesOf(list: NonNullable<Permissions["send"]>, part: "asked" | "answered"): Entry[] {
  const targetOf = (type: Neuron | Question | TopicPattern): TopicPattern =>
    topicOf(type instanceof Question ? type[part] : type, "a permitted type");
  return list.map((each) => {
    if (typeof each !== "object" || each === null || !("keys" in each))
      return { target: targetOf(each), keys: undefined };
    const target = targetOf(each.type);
    checkPattern(target);
    // Missing keys, as after a failed look-up, must not permit all.
    if (!Array.isArray(each.keys) || each.keys.some((key) => typeof key !== "string"))
      throw wrongArgument(`the permitted keys of ${target}`, each.keys, "an array of strings");
    return { target, keys: new Set<string>(each.keys) };
  });
}

function withAllKeys(entries: readonly Entry[]): TopicPattern[] {
  return entries.flatMap(({ target, keys }) => (keys === undefined ? target : []));
}

/**
 * Validated permissions. Its `Targets` leave out the entries with keys, so a server that does not call
 * `keysOf` refuses those.
 */
export class Grant<User = unknown> {
  readonly user: User | undefined;
  readonly send: Targets;
  readonly receive: Targets;
  /** The request topics that the client may handle, and their reply topics. */
  readonly requests: Targets;
  readonly replies: Targets;
  readonly seesNetwork: boolean;
  readonly isTrusted: boolean;
  /** True if any entry has keys. */
  readonly hasKeys: boolean;
  readonly #entries: Readonly<Record<Action | "reply", readonly Entry[]>>;
  readonly #name: string | undefined;
  readonly #marksName: boolean;
  readonly #expiresAtMs: number | undefined;

  /**
   * @param marksName True if the client's own name must be recognisable as such.
   * @throws {UsageError} if the permissions are malformed.
   */
  constructor({ user, expiresAt, ...permissions }: Permissions<User>, marksName: boolean) {
    checkOptions("the result of authorize", permissions, table);
    if (expiresAt !== undefined && (!types.isDate(expiresAt) || Number.isNaN(expiresAt.getTime())))
      throw wrongArgument("expiresAt in the result of authorize", expiresAt, "a valid Date");
    this.#expiresAtMs = expiresAt?.getTime();
    const { send = [], receive = [], answer = [] } = permissions;
    const entries = {
      send: entriesOf(send, "asked"),
      receive: entriesOf(receive, "answered"),
      answer: entriesOf(answer, "asked"),
      reply: entriesOf(answer, "answered"),
    };
    this.#entries = entries;
    this.hasKeys = Object.values(entries).some((list) => list.some(({ keys }) => keys));
    this.user = user;
    this.requests = new Targets(withAllKeys(entries.answer));
    this.replies = new Targets(withAllKeys(entries.reply));
    // A responder also handles requests that arrive as ordinary messages.
    this.send = new Targets([...withAllKeys(entries.send), ...this.replies.list]);
    this.receive = new Targets([...withAllKeys(entries.receive), ...this.requests.list]);
    this.seesNetwork = permissions.seesNetwork === true;
    this.isTrusted = permissions.isTrusted === true;
    this.#name = permissions.name;
    this.#marksName = marksName && !this.isTrusted;
    if (this.hasKeys && this.isTrusted)
      throw new UsageError(
        "a client with isTrusted can act for any sender, so it cannot be limited to keys",
      );
  }

  get hasExpired(): boolean {
    return this.#expiresAtMs !== undefined && Date.now() >= this.#expiresAtMs;
  }

  /** The permissions without `authorize`. */
  static all<User>(isTrusted: boolean): Grant<User> {
    // "as": it has no user.
    return (isTrusted ? trusted : untrusted) as Grant<User>;
  }

  /**
   * The permitted keys of a topic; undefined if it is forbidden.
   * @param action "answer" takes a request topic, and "reply" the reply topic of the same permission.
   *   Neither implies "send" or "receive".
   */
  keysOf(action: Action | "reply", topic: string): "all" | ReadonlySet<string> | undefined {
    const entries = this.#entries[action].filter(({ target }) => matches(target, topic));
    if (entries.some(({ keys }) => keys === undefined)) return "all";
    if (entries.length <= 1) return entries[0]?.keys;
    return new Set(entries.flatMap(({ keys = [] }) => [...keys]));
  }

  /** The end of an error message if a topic is refused because its permission has keys; otherwise "". */
  hintFor(action: Action, topic: string): string {
    const hasKeys = typeof this.keysOf(action, topic) === "object";
    return hasKeys ? "; a permission with keys needs plexo/client" : "";
  }

  /** Whether the client may know that a topic exists. */
  sees(topic: string): boolean {
    return this.receive.has(topic) || this.send.has(topic);
  }

  /** The name that others see. */
  nameFor(claimed: string): string {
    return this.#name ?? (this.#marksName ? `${claimed.slice(0, 80)} (client)` : claimed);
  }

  /** Ignores the expiry, so that a renewed login resumes its session. */
  equals(other: Grant): boolean {
    return isDeepStrictEqual(this.#parts, other.#parts);
  }

  get #parts(): readonly unknown[] {
    const lists = [this.send, this.receive, this.requests, this.replies].map(({ list }) => list);
    const keyed = Object.values(this.#entries).map(
      (list) => new Set(list.filter(({ keys }) => keys)),
    );
    return [this.user, this.#name, this.seesNetwork, this.isTrusted, ...lists, ...keyed];
  }
}

const all: Permissions = { send: [">"], receive: [">"], answer: [">"], seesNetwork: true };
const untrusted = new Grant(all, false);
const trusted = new Grant({ ...all, isTrusted: true }, false);
