/**
 * Sends a request only to the chosen replica, on a subject of that replica. Subscribers get a copy
 * on the request topic. This class connects both sides to a ganglion and its call carrier.
 */

import type { Impulse } from "../../../core/impulse.ts";
import { textOfOrigin } from "../../../core/impulse-id.ts";
import { isFromSender } from "../../../protocol/kept/control-codec.ts";
import { callKinds } from "../../../protocol/requests/call-kinds.ts";
import {
  type CallTarget,
  callRoles,
  encodeCallMark,
} from "../../../protocol/requests/call-mark.ts";
import { answersTopic } from "../../../protocol/requests/control-priority.ts";
import { FrameReader } from "../../../protocol/requests/frame-reader.ts";
import { evictOldest } from "../../../util/collections/evict-oldest.ts";
import { PeerError, UsageError } from "../../../util/errors.ts";
import type { BrokeredControl } from "../control-carrier.ts";
import type { ControlMedium } from "../control-medium.ts";
import type { Arrival } from "../marks.ts";
import type { BrokeredSynapse } from "../synapse.ts";
import { DirectChannel } from "./channel.ts";
import { decodePath, encodePath, pathKind, toReplicas } from "./messages.ts";
import { Replica } from "./replica.ts";
import { RequesterPaths } from "./requester-paths.ts";

/** What direct requests need from their ganglion. */
export interface DirectOwner {
  plexusId(): string | undefined;
  synapseOf(topic: string): Pick<BrokeredSynapse<unknown>, "backlog" | "dropped"> | undefined;
  /** True if only the handler needs the topic's messages, and the broker has queue groups. */
  canUnsubscribe(topic: string): boolean;
  /** Suspends or resumes the plexus's subscription. */
  setSubscribed(topic: string, isSubscribed: boolean): void;
  malformed(topic: string, cause: PeerError): void;
}

export interface DirectParts {
  readonly medium: ControlMedium;
  readonly control: BrokeredControl;
  readonly owner: DirectOwner;
  /** Calls `act` when the requests that were sent before have been published. */
  afterRequests(act: () => void): void;
  /** @throws {PeerError} if the mark is malformed. */
  requested(topic: string, payload: Uint8Array, mark: Uint8Array): void;
}

const respondersMax = 16_384;

export class DirectRequests {
  readonly channel: DirectChannel;
  readonly paths: RequesterPaths;
  readonly #parts: DirectParts;
  readonly #replicas = new Map<string, Replica>();
  /** The peers whose offers or heartbeats have arrived. */
  readonly #responders = new Set<string>();
  readonly #relayed = new WeakSet<Arrival>();
  /** Reads only `hello`, which has no message. */
  readonly #reader = new FrameReader(() => undefined);

  constructor(parts: DirectParts) {
    this.#parts = parts;
    this.channel = new DirectChannel(parts.control.name, parts.medium, (topic, cause) =>
      parts.owner.malformed(topic, cause),
    );
    this.paths = new RequesterPaths(this.channel);
  }

  /**
   * Call it with each control message, before the plexus gets it.
   * @returns True if the message is not for the plexus.
   * @throws {PeerError} if it is malformed.
   */
  takesControl(message: Uint8Array, peer: string, controlTopic: string): boolean {
    if (controlTopic !== answersTopic) return false;
    if (isFromSender(message)) this.#heardResponder(peer);
    const hello = message[0] === callKinds.hello ? this.#reader.read(message) : undefined;
    if (hello !== undefined) this.#replicas.get(hello.address.topic)?.receiveHello(peer);
    if (message[0] !== pathKind) return false;
    const { topic, path } = decodePath(message);
    if (this.paths.set(topic, peer, path) && path === "invited")
      this.#parts.afterRequests(() => void this.channel.send(topic, peer, { kind: "switched" }));
    return true;
  }

  // As a requester.

  beforeHello(frame: Uint8Array, peer: string): void {
    const hello = this.#reader.read(frame);
    if (hello?.kind === "hello") this.paths.probe(hello.address.topic, peer, hello.token === 0);
  }

  /** The frames of `askAll` share one message to all replicas. */
  send({ topic, label, bytes: payload }: Impulse, targets: readonly CallTarget[]): void {
    const [first, second] = targets;
    if (first === undefined) return;
    this.channel.send(topic, second === undefined ? first.peer : toReplicas, {
      kind: "request",
      sequence: label?.sequence ?? 0,
      mark: encodeCallMark(callRoles.request, targets),
      payload,
    });
  }

  // As a responder.

  /** A responder broadcasts when it starts, and may be a new member of a replica's queue group. */
  #heardResponder(peer: string): void {
    if (this.#responders.has(peer)) return;
    evictOldest(this.#responders.add(peer), respondersMax);
    for (const replica of this.#replicas.values()) replica.groupChanged();
  }

  replicaOf(topic: string): Replica | undefined {
    return this.#replicas.size === 0 ? undefined : this.#replicas.get(topic);
  }

  /** Whether to deliver a message. False for the second copy of a relayed one. */
  admits(topic: string, arrival: Arrival): boolean {
    const replica = this.replicaOf(topic);
    return replica === undefined || this.#relayed.has(arrival) || replica.admits(arrival);
  }

  /** Call it when joining the responders' queue group, and `leave` after its last message. */
  join(topic: string): Membership {
    const { owner, control } = this.#parts;
    this.#replicas.get(topic)?.close();
    const replica = new Replica(topic, this.channel, {
      canUnsubscribe: () => owner.canUnsubscribe(topic),
      setSubscribed: (isSubscribed) => owner.setSubscribed(topic, isSubscribed),
      sendPath: (peer, path) => void control.say(answersTopic, encodePath(topic, path), peer),
      requested: ({ payload, mark }) => this.#parts.requested(topic, payload, mark),
      deliver: (arrival) => this.#deliver(topic, arrival),
      hasBacklog: () => (owner.synapseOf(topic)?.backlog.depth ?? 0) > 0,
      tooLongToRelay: () => owner.synapseOf(topic)?.dropped("unsendable", 1, this.#tooLongError()),
    });
    this.#replicas.set(topic, replica);
    return {
      receive: (markText, read) => {
        if (isTopicRequest(markText)) return;
        try {
          this.#replicas.get(topic)?.receiveShare(read());
        } catch (cause) {
          if (!(cause instanceof PeerError)) throw cause;
          // Otherwise the subscription to the topic reports the error.
          if (!replica.isSubscribed) owner.malformed(topic, cause);
        }
      },
      leave: () => {
        if (this.#replicas.get(topic) !== replica) return;
        this.#replicas.delete(topic);
        replica.close();
      },
    };
  }

  #deliver(topic: string, arrival: Arrival): void {
    const { owner } = this.#parts;
    if (arrival.label !== undefined && textOfOrigin(arrival.label) === owner.plexusId()) return;
    this.#relayed.add(arrival);
    owner.synapseOf(topic)?.backlog.take(arrival);
  }

  #tooLongError(): UsageError {
    const { server, limit } = this.#parts.medium.names;
    return new UsageError(
      `other responders may miss a message that is too long to relay; raise ${limit} of ${server}`,
    );
  }
}

/** In a hexadecimal mark: the length 16, a peer's name, and an empty block. */
const emptyTarget = /10(?:[36]\d){16}00/;

/** True for a request without a direct target. A lone replica gets each, and need not parse it twice. */
function isTopicRequest(markText: string): boolean {
  return markText.startsWith(`0${callRoles.request}`) && !emptyTarget.test(markText);
}

/** A responder's place in the queue group of a topic. */
export interface Membership {
  /**
   * The broker has given a message to this member.
   * @param markText Its call mark in hexadecimal, or the empty string.
   * @param read Parses it, and may throw a `PeerError`.
   */
  receive(markText: string, read: () => Arrival): void;
  leave(): void;
}
