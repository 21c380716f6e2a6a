/** Ganglion (plain term: transport): the interface that every transport implements. */

import { hasFunctions, wrongArgument } from "../checks/given.ts";
import type { Impulse } from "../impulse.ts";
import type { Incident, IncidentListener } from "../incident.ts";
import type { Neuron } from "../neuron.ts";
import type { Watching } from "../protocol/zmtp/metadata.ts";
import type { Patience } from "../queue.ts";
import type { RawReactant, Reactant, ReactOptions } from "../reactant.ts";
import type { Counts, Stats } from "../stats.ts";
import type { Subscription } from "../subscription.ts";
import type { TopicPattern } from "../topic.ts";
import type { Wait } from "../waiting/wait.ts";
import type { Requests } from "./requests.ts";
import type { Talk } from "./talk.ts";

/** Options of `transmit`. */
export interface TransmitOptions {
  /** Stops waiting for a place in a queue. The message is then dropped and counted. */
  readonly signal?: AbortSignal | undefined;
  /** How long to wait for a place in a full queue, in milliseconds. Default: `sendTimeoutMs`. */
  readonly timeoutMs?: number | undefined;
}

/**
 * The arguments after the first one of `transmit`: a value after a neuron, only options after a
 * class instance. This is one signature instead of two overloads, because for a call that fits no
 * overload the compiler does not say which field is missing.
 */
export type TransmitArguments<First> = [First] extends [Neuron]
  ? // A neuron that may be one of several takes what all of them take.
    TakerOf<First> extends (value: infer Value) => void
    ? [value: Value, options?: TransmitOptions]
    : never
  : First extends readonly unknown[] | AnyFunction
    ? [neuronFirst: "No neuron is made of arrays or functions: use transmit(neuron, value)"]
    : [options?: TransmitOptions];

type TakerOf<N> = N extends Neuron<infer Value> ? (value: Value) => void : never;

type AnyFunction = ((...args: never) => unknown) | (abstract new (...args: never) => unknown);

/** Options of `adapt`. */
export interface AdaptOptions {
  readonly signal?: AbortSignal | undefined;
}

/** Options of `close`. */
export interface CloseOptions {
  /**
   * How long it continues to send messages and call reactants, instead of its own `lingerMs`. A
   * plexus passes it on to its ganglia.
   */
  readonly lingerMs?: number | undefined;
}

/** Options of `flush`. */
export interface FlushOptions {
  readonly signal?: AbortSignal | undefined;
}

/** Options of `ready`. */
export interface ReadyOptions {
  /** The number of receivers to wait for. Default: as many as make the transport usable. */
  readonly receivers?: number | undefined;
  /** True to count programs that only watch, such as `plexo echo`, among these `receivers`. */
  readonly watchers?: boolean | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** A transport. A plexus is one too. To write your own, use `CustomGanglion`. */
export interface Ganglion extends AsyncDisposable {
  /** For people and incidents: the URL, if there is one. */
  readonly name: string;
  /** True if messages leave the process. */
  readonly external: boolean;
  /** The address of the peer that sent the last message, if the transport knows it. For incidents. */
  readonly remote?: string | undefined;
  /**
   * Ganglia with the same label reach the same network. A plexus never forwards a message between
   * them, and sends it only through the first one that is ready. Two that connect to the same remote
   * plexus get the same label automatically, unless they were given one.
   */
  readonly segment: string | undefined;
  /** How long echoes without an id may follow a sent message; undefined if there are none. */
  readonly echoGuardMs: number | undefined;

  /**
   * Calls `reactant` with every value of `neuron` that arrives from now on.
   * @throws {UsageError} if this ganglion does not take the neuron.
   * @throws {ClosedError} after `close()`.
   */
  react<T>(neuron: Neuron<T>, reactant: Reactant<NoInfer<T>>, options?: ReactOptions): Subscription;

  /**
   * Calls `reactant` with the payload of every message of a neuron, or of every topic that matches
   * a pattern. Nothing is decoded.
   */
  reactRaw(
    target: Neuron | TopicPattern,
    reactant: RawReactant,
    options?: ReactOptions,
  ): Subscription;

  /**
   * `transmit(neuron, value)` sends a value to everyone who reacts to the neuron. It resolves when
   * synchronous reactants in this process have run, asynchronous ones have started or have the
   * message in their queue, and every external ganglion that takes the neuron has it in its queue.
   * You need not await it: a failure is then only reported as an incident.
   *
   * `transmit(instance)` does the same for an instance of a class, if a neuron created from this
   * class has been adapted, reacted to or transmitted here.
   *
   * In a generic function, give a neuron from a table its type first, as in
   * `const neuron: Neuron<Events[Type]> = neurons[type]`.
   * @throws {CodecError} (rejects) if the value does not fit the codec.
   * @throws {TransportError} (rejects) if a full queue refused the message, or the wait for a place
   *   took too long.
   * @throws {UsageError | ClosedError} (rejects) if no ganglion takes the neuron, or after
   *   `close()`.
   */
  transmit<First extends object>(
    neuronOrInstance: First,
    ...rest: TransmitArguments<First>
  ): Promise<void>;

  /** Sends an encoded payload. Do not change the bytes afterwards. */
  transmitRaw(target: Neuron | string, bytes: Uint8Array, options?: TransmitOptions): Promise<void>;

  /**
   * Makes a neuron known, so that a plexus with two or more external ganglia forwards it between
   * them. You do not need it before `react` or `transmit`. A pattern stands for all topics that
   * match.
   * @throws {UsageError} (rejects) if there are external ganglia and none takes the neuron.
   */
  adapt(target: Neuron | TopicPattern, options?: AdaptOptions): Promise<void>;

  /**
   * Resolves when a message sent now would reach `receivers` receivers. Without that number, a plexus
   * waits for one on each external ganglion that takes the neuron and can send. If there is none, it
   * is ready at once, even if nobody reacts.
   *
   * Inside a plexus, ask the outermost one: a ganglion does not know whom the plexus around it reaches.
   * @throws {UsageError} (rejects) if the transport cannot know, or can never have that many.
   * @throws {TransportError} (rejects) if the transport could not be opened.
   */
  ready(target: Neuron | string, options?: ReadyOptions): Promise<void>;

  /**
   * Resolves when everything that was transmitted before has left this process: the peer of a pair
   * and all subscribers have read it, a NATS server has it, or it is on the multicast network. If
   * messages wait for a peer, it waits too. Messages transmitted meanwhile do not delay it.
   *
   * Inside a plexus, flush the outermost one: a ganglion does not know what the plexus around it still
   * has queued for it.
   * @throws {TransportError} (rejects) if the transport fails, or a peer reads nothing.
   * @throws {ClosedError} (rejects) if `close` drops what it waits for.
   */
  flush(options?: FlushOptions): Promise<void>;

  /** What was sent, received, delivered and dropped so far, in total and for each topic. */
  stats(): Stats;
  /** The same for one topic. All ganglia of plexo have it; your own need not. */
  statsOf?(target: Neuron | string): Counts;
  /** Calls `listener` with each failure that no caller could catch. */
  on(event: "incident", listener: IncidentListener): Subscription;

  /**
   * Closes the ganglion. It accepts nothing new and sends what is queued, for at most `lingerMs`.
   * The rest is dropped and counted. You can call it again; the options of the first call apply.
   */
  close(options?: CloseOptions): Promise<void>;
  /**
   * Keeps the process alive while the ganglion is open, as in Node. The default of external
   * ganglia.
   */
  ref(): void;
  /** Lets the process end while the ganglion is open. */
  unref(): void;

  /** True if the filters admit the neuron or topic. */
  capable(target: Neuron | string): boolean;
  /**
   * For a plexus: sends an impulse as it is, using its bytes if it has some.
   * @returns A promise if it has to wait for a place in a queue.
   */
  transduce(impulse: Impulse, patience?: Patience): Wait;
  /**
   * For a plexus: passes everything that arrives to `junction` as well.
   * @throws {UsageError} if it belongs to a plexus already.
   */
  attach(junction: Junction): Attachment;
}

/**
 * Checks the shape, not the class, because a ganglion may be written elsewhere.
 * @throws {UsageError} if the argument of `call` is not a ganglion.
 */
export function checkGanglion(ganglion: Ganglion, call: string): void {
  if (hasFunctions(ganglion, ["react", "attach", "transduce"])) return;
  const expected = "a ganglion, such as openGanglion opens";
  throw wrongArgument(`the ganglion given to ${call}`, ganglion, expected);
}

/** A plexus, as seen by a ganglion inside it. */
export interface Junction {
  /** The id of the outermost plexus. Two links to one id reach the same network. */
  readonly nodeId: string;
  /** What the outermost plexus watches, if it does nothing else, so that others need not wait for it. */
  readonly watches?: Watching | undefined;
  /**
   * Takes a message that arrived through `from`. Returns a promise if it has to wait for a place in a
   * queue.
   * @param entry The result of `entryOf` for the impulse's topic, which saves a look-up.
   */
  arrive(impulse: Impulse, from: Ganglion, patience?: Patience, entry?: object): Wait;
  /**
   * The plexus's own entry for a topic, for `arrive`; undefined while the topic is unknown. Valid until
   * `Attachment.forgetEntries`.
   */
  entryOf(topic: string): object | undefined;
  /** The neuron for a topic, if the plexus knows one. */
  neuronOf(topic: string): Neuron | undefined;
  /** Takes an incident from a ganglion inside. `isHeard` is true if a listener already has it. */
  passOn(incident: Incident, isHeard: boolean): void;
  /** Something that `ready` may wait for has changed, for one topic or for all. */
  readinessChanged(topic?: string): void;
  /** Whether anybody in the plexus or behind one of its ganglia reacts to the topic, or may do so. */
  isHeard(topic: string): boolean;
  /**
   * Somebody inside an in-process ganglion starts or stops wanting a topic, or all topics that match
   * a pattern.
   */
  wantedBelow(ganglion: Ganglion, target: TopicPattern, wanted: boolean): void;
  /**
   * Resolves when senders outside of `from`, an in-process ganglion, know that somebody inside it wants
   * this, as far as that can be found out now.
   */
  inEffect(target: TopicPattern, from: Ganglion): Promise<void>;
  /** The ganglion has become external or ceased to be so, or takes other topics. */
  changed(ganglion: Ganglion): void;
  /** The ganglion has closed. No messages go to it or come from it any more. */
  left(ganglion: Ganglion): void;
  /**
   * Another plexus has sent a message of its own; see `Talk`.
   * @param peer The sender, if the ganglion knows it.
   * @param topic The only topic that it may be about; undefined for any.
   * @returns A promise if it was a request or a reply, and a subscriber to it has no room for more.
   */
  heard?(message: Uint8Array, from: Ganglion, peer: string | undefined, topic?: string): unknown;
  /** `peers` or `isOpening` of the ganglion's `Talk` has changed. */
  talkersChanged?(from: Ganglion): void;
}

/** A ganglion, as seen by the plexus that contains it. */
export interface Attachment {
  /** From now on the plexus wants this topic, or all topics that match the pattern. */
  want(target: TopicPattern): void;
  unwant(target: TopicPattern): void;
  /** Undoes `attach`. The ganglion may then be joined to another plexus. */
  detach(): void;
  /** Resolves when senders know that the plexus wants this, as far as that can be found out now. */
  inEffect(target: TopicPattern): Promise<void>;
  /** False if the ganglion can only receive, so that it gets nothing to send. */
  sends(): boolean;
  /**
   * True if `segment` is not a label from the options, but identifies the one plexus that it connects
   * to. That plexus drops copies, so several ganglia may send it the same message.
   */
  leadsToOnePlexus(): boolean;
  /**
   * True if a message sent now would be on its way to `receivers`, or without a number to as many as
   * make the ganglion usable.
   * @throws the reason why the ganglion could not be opened, so that it never will be.
   */
  isReady(topic: string, receivers?: number): boolean;
  /** How many receivers a topic has now; undefined if the transport cannot know. */
  receivers(topic: string): number | undefined;
  /** How many of these only watch, as far as is known. */
  watchers?(topic: string): number;
  /** The largest number of receivers that a topic can ever have; infinite if there is no limit. */
  receiversMax(topic: string): number;
  /** The topics and patterns that others react to, as far as the transport knows them. */
  wantedByPeers?(): Iterable<TopicPattern>;
  /** True if its filters exclude some topics. */
  readonly isFiltered?: boolean;
  /** The plexus has forgotten topics: results of `Junction.entryOf` may be out of date. */
  forgetEntries?(): void;
  /** `nodeId` or `watches` of the junction has changed. */
  identityChanged?(): void;
  /**
   * Carries what plexuses say to each other. Without it, kept values cannot be followed through this
   * ganglion.
   */
  readonly talk?: Talk | undefined;
  /** Questions and answers of programs without plexo, if the transport has them. */
  readonly requests?: Requests | undefined;
}
