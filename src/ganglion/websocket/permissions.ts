/** What a WebSocket client may do. */
import { isDeepStrictEqual } from "node:util";
import { type Neuron, topicOf } from "../../core/neuron.ts";
import { Question } from "../../core/question.ts";
import { checkPattern, type TopicPattern, TopicSet } from "../../core/topic.ts";
import { checkOptions, type OptionTable } from "../../util/checks/options.ts";

/** What `authorize` returns. Anything that it does not list is forbidden. */
export interface Permissions<User = unknown> {
  /** Who the client is, for `userOf`. A session resumes only while this stays deeply equal. */
  readonly user?: User | undefined;
  /**
   * The name that others see as its `senderName`. Default: the name of the client's plexus, marked
   * with `(client)`.
   */
  readonly name?: string | undefined;
  /** The types that it may publish, and the requests that it may make. It gets its own replies. */
  readonly send?: readonly (Neuron | Question | TopicPattern)[] | undefined;
  /** The types that it may subscribe to, also as state. */
  readonly receive?: readonly (Neuron | TopicPattern)[] | undefined;
  /** The requests that it may handle. A pattern must match the request type and the reply type. */
  readonly answer?: readonly (Question | TopicPattern)[] | undefined;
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
}

const table: OptionTable<Omit<Permissions, "user">> = {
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

/** Validated permissions. */
export class Grant<User = unknown> {
  readonly user: User | undefined;
  readonly send: Targets;
  readonly receive: Targets;
  /** The request topics that the client may handle, and their reply topics. */
  readonly requests: Targets;
  readonly replies: Targets;
  readonly seesNetwork: boolean;
  readonly isTrusted: boolean;
  readonly #name: string | undefined;
  readonly #marksName: boolean;

  /**
   * @param marksName True if the client's own name must be recognisable as such.
   * @throws {UsageError} if the permissions are malformed.
   */
  constructor({ user, ...permissions }: Permissions<User>, marksName: boolean) {
    checkOptions("the result of authorize", permissions, table);
    const { send = [], receive = [], answer = [] } = permissions;
    const topicsOf = (list: typeof send, part: "asked" | "answered"): string[] =>
      list.map((each) => topicOf(each instanceof Question ? each[part] : each, "a permitted type"));
    this.user = user;
    this.requests = new Targets(topicsOf(answer, "asked"));
    this.replies = new Targets(topicsOf(answer, "answered"));
    // A responder also handles requests that arrive as ordinary messages.
    this.send = new Targets([...topicsOf(send, "asked"), ...this.replies.list]);
    this.receive = new Targets([...topicsOf(receive, "answered"), ...this.requests.list]);
    this.seesNetwork = permissions.seesNetwork === true;
    this.isTrusted = permissions.isTrusted === true;
    this.#name = permissions.name;
    this.#marksName = marksName && !this.isTrusted;
  }

  /** The permissions without `authorize`. */
  static all<User>(isTrusted: boolean): Grant<User> {
    // "as": it has no user.
    return (isTrusted ? trusted : untrusted) as Grant<User>;
  }

  /** Whether the client may know that a topic exists. */
  sees(topic: string): boolean {
    return this.receive.has(topic) || this.send.has(topic);
  }

  /** The name that others see. */
  nameFor(claimed: string): string {
    return this.#name ?? (this.#marksName ? `${claimed.slice(0, 80)} (client)` : claimed);
  }

  equals(other: Grant): boolean {
    return isDeepStrictEqual(this.#parts, other.#parts);
  }

  get #parts(): readonly unknown[] {
    const lists = [this.send, this.receive, this.requests, this.replies].map(({ list }) => list);
    return [this.user, this.#name, this.seesNetwork, this.isTrusted, ...lists];
  }
}

const all: Permissions = { send: [">"], receive: [">"], answer: [">"], seesNetwork: true };
const untrusted = new Grant(all, false);
const trusted = new Grant({ ...all, isTrusted: true }, false);
