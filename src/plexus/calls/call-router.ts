/**
 * Routes call frames to the plexus that they are addressed to. A bridge stores no sessions: it
 * forwards each frame along the route by which it received the addressee's offers.
 */

import type { Ganglion } from "../../core/ganglion.ts";
import { type ArrivalMetadata, Impulse } from "../../core/impulse.ts";
import { hopsMax, originOfText } from "../../core/impulse-id.ts";
import { metadataOf } from "../../core/metadata-fields.ts";
import { isTopic } from "../../core/topic.ts";
import type { MessageFields } from "../../protocol/compact/fields.ts";
import type { Route } from "../../protocol/kept/channel.ts";
import type { CallAddress, CallFrame, Reply, Request } from "../../protocol/requests/call-frame.ts";
import { reverse } from "../../protocol/requests/call-frame.ts";
import { callKinds } from "../../protocol/requests/call-kinds.ts";
import { callRoles } from "../../protocol/requests/call-mark.ts";
import { answersTopic } from "../../protocol/requests/control-priority.ts";
import { type FrameMessage, FrameReader } from "../../protocol/requests/frame-reader.ts";
import { FrameWriter } from "../../protocol/requests/frame-writer.ts";
import { IdOnlyFields } from "../../protocol/schema-id.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";
import { PeerError } from "../../util/errors.ts";
import { because } from "../../util/text/failure-reason.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import { ClientChannel, type ControlChannel } from "../control/channel.ts";
import { defer } from "../defer.ts";
import type { PlexusSynapse } from "../plexus-synapse.ts";
import { receiveSchema } from "../schemas/received-schemas.ts";
import type { CallHost } from "./call-host.ts";
import { type Hop, NextHop, permissionTopicOf } from "./next-hop.ts";
import { publishCopies } from "./subscriber-copies.ts";

/** The requester and the responder of this plexus. */
export interface CallEndpoint {
  /**
   * @param hop The hop back to the sender.
   * @param hopCount How many transports the frame has crossed.
   */
  receive(frame: CallFrame<Impulse>, hop: Hop, hopCount: number): void;
  /** A hop has room for replies again. */
  unblocked(): void;
}

/** The routes that the control messages about offers have established. */
export interface CallRoutes {
  channelOf(ganglion: Ganglion | undefined, peer: string | undefined): ControlChannel | undefined;
  routeTo(plexus: string): Route | undefined;
}

export const requestMetadata: ArrivalMetadata = { call: Uint8Array.of(callRoles.request) };
export const replyMetadata: ArrivalMetadata = { call: Uint8Array.of(callRoles.reply) };

/** Data derived from an address, cached for all its frames. */
interface AddressInfo {
  readonly originHigh: number;
  readonly originLow: number;
  /** The last channel on which the address's topic passed the filters. */
  allowedOn: ControlChannel | undefined;
}

const hopsPerChannelMax = 16_384;
const noHops: readonly NextHop[] = [];

export class CallRouter {
  /** Undefined until this plexus uses `ask` or `answer`. */
  endpoint: CallEndpoint | undefined;
  readonly #host: CallHost;
  readonly #routes: CallRoutes;
  readonly #id: string;
  readonly #writer = new FrameWriter();
  readonly #reader = new FrameReader((address, message) => this.#impulseOf(address, message));
  readonly #addresses = new WeakMap<CallAddress, AddressInfo>();
  readonly #hops = new WeakMap<ControlChannel, Map<string, NextHop>>();
  /** This and the next three fields describe the frame that is being read. */
  #source: Ganglion | undefined;
  #hopCount = 0;
  #metadata = requestMetadata;
  #synapse: PlexusSynapse | undefined;

  /** For requests to this plexus itself. Each frame keeps the async context of its sender. */
  readonly #localHop: Hop = {
    send: (frame): undefined => {
      defer(() => this.endpoint?.receive(frame, this.#localHop, 0));
    },
    isBlocked: false,
    hasWaitingRequests: false,
    isReachable: true,
  };

  constructor(host: CallHost, routes: CallRoutes) {
    this.#host = host;
    this.#routes = routes;
    this.#id = host.origin.text;
  }

  /** The first hop to a plexus; undefined if no route is known. */
  hopTo(plexus: string): Hop | undefined {
    return plexus === this.#id ? this.#localHop : this.#nextHopTo(plexus);
  }

  /** Publishes a request or reply that was sent to `hops` for its other subscribers. */
  publish(synapse: PlexusSynapse, impulse: Impulse, hops: readonly (Hop | undefined)[]): void {
    void publishCopies(this.#host, synapse, impulse, hops.filter(isNextHop));
  }

  /**
   * Handles a call frame from a ganglion, or from the parent plexus.
   * @param permitted The only topic that the sender may use, if the transport enforces permissions.
   * @returns A promise while a subscriber to the frame's message has no room for more.
   */
  receive(
    bytes: Uint8Array,
    from: Ganglion | undefined,
    peer: string | undefined,
    permitted: string | undefined,
  ): Wait {
    const channel = this.#routes.channelOf(from, peer);
    if (channel === undefined || peer === undefined) return undefined;
    const frame = this.#read(bytes, channel);
    if (frame === undefined || !this.#isAllowed(frame, channel, permitted)) return undefined;
    const [synapse, hopCount] = [this.#synapse, this.#hopCount];
    const back = this.#hopOn(channel, peer);
    const isOwn = frame.address.to === this.#id;
    const next = isOwn ? undefined : this.#forward(frame, back, hopCount);
    if (!isOwn && next === undefined) return undefined;
    if (frame.kind === "hello" && this.#host.findSynapse(frame.address.topic) !== undefined) {
      back.carrier.attend?.(frame.address.topic, isOwn ? "requests" : "forwarded");
    }
    let wait: Wait;
    if ((frame.kind === "request" || frame.kind === "reply") && frame.message !== undefined) {
      if (synapse !== undefined) receiveSchema(this.#host, synapse, frame.message);
      wait = back.carrier.received(frame.message)?.catch(() => {});
      if (synapse?.isNew(frame.message, this.#host.origin) === true) {
        synapse.noteCall(frame.message);
        wait =
          publishCopies(this.#host, synapse, frame.message, next ? [next] : noHops, channel) ??
          wait;
      }
    }
    if (isOwn) this.endpoint?.receive(frame, back, hopCount);
    return wait;
  }

  #read(
    bytes: Uint8Array,
    { ganglion, control: talk }: ControlChannel,
  ): CallFrame<Impulse> | undefined {
    // A frame between a plexus and a nested one crosses no transport.
    const isTransport = talk.calls !== undefined || talk.isShared;
    this.#source = isTransport ? ganglion : undefined;
    this.#hopCount = (bytes[1] ?? 0) + (isTransport ? 1 : 0);
    this.#metadata = bytes[0] === callKinds.reply ? replyMetadata : requestMetadata;
    try {
      return this.#hopCount > hopsMax ? undefined : this.#reader.read(bytes);
    } catch (cause) {
      if (!(cause instanceof PeerError)) throw cause;
      const message = because("a malformed request or reply was dropped", cause);
      const { name } = ganglion ?? this.#host.plexus;
      this.#host.report({ kind: "dropped", reason: "malformed", message, ganglion: name, cause });
      return undefined;
    }
  }

  #impulseOf(address: CallAddress, { sequence, fields, bytes }: FrameMessage): Impulse {
    const { originHigh, originLow } = this.#infoOf(address);
    const label = { originHigh, originLow, sequence, hops: this.#hopCount };
    const metadata = fields ? withFields(this.#metadata, fields) : this.#metadata;
    this.#synapse = this.#host.findSynapse(address.topic);
    const neuron = this.#synapse?.neuron ?? address.topic;
    return Impulse.ofBytes(neuron, bytes, this.#source, label, metadata);
  }

  #infoOf(address: CallAddress): AddressInfo {
    let info = this.#addresses.get(address);
    if (info === undefined) {
      const { originHigh, originLow } = originOfText(address.from);
      info = { originHigh, originLow, allowedOn: undefined };
      this.#addresses.set(address, info);
    }
    return info;
  }

  #isAllowed(
    frame: CallFrame<Impulse>,
    channel: ControlChannel,
    permitted: string | undefined,
  ): boolean {
    const { kind, address } = frame;
    const { topic } = address;
    if (permitted !== undefined && permitted !== permissionTopicOf(frame)) return false;
    // A bridge that rejects a request does not know the reply topic.
    if (kind === "fail" && topic === answersTopic) return true;
    const info = this.#infoOf(address);
    if (info.allowedOn === channel) return true;
    const isAllowed = isTopic(topic) && channel.carries(topic) && this.#host.plexus.capable(topic);
    if (isAllowed) info.allowedOn = channel;
    return isAllowed;
  }

  /** @returns The next hop; undefined if the frame was not forwarded. */
  #forward(frame: CallFrame<Impulse>, back: NextHop, hopCount: number): NextHop | undefined {
    const { kind, address } = frame;
    const next = this.#nextHopTo(address.to);
    if (next === undefined || next === back || !next.channel.carries(address.topic))
      return undefined;
    // As with other messages, a bridge forwards only the types that it knows. A server forwards all
    // types between its clients.
    const isBetweenClients =
      next.channel instanceof ClientChannel && next.channel.ganglion === back.channel.ganglion;
    const isRequest = (kind === "request" || kind === "hello") && !isBetweenClients;
    const isKnown = (): boolean => this.#host.findSynapse(address.topic) !== undefined;
    if (isRequest && hopCount > 0 && next.channel.ganglion !== undefined && !isKnown())
      return undefined;
    const error = next.send(frame, hopCount);
    if (error === undefined) return next;
    if (kind === "request" || kind === "reply")
      this.#reject(frame, error, kind === "reply" ? next : back);
    return undefined;
  }

  /** Counts a message that cannot be forwarded, and sends the requester the reason. */
  #reject(frame: Request<Impulse> | Reply<Impulse>, error: Error, toRequester: NextHop): void {
    const { id, address } = frame;
    const isFull = error.name === "TransportError";
    this.#host.findSynapse(address.topic)?.dropped(isFull ? "queue-full" : "unsendable", 1, error);
    // The session recovers a frame that was dropped because of a full queue.
    if (isFull) return;
    const message = because(`the bridge ${this.#host.plexus.name} cannot forward it`, error);
    toRequester.send(
      {
        kind: "fail",
        address: frame.kind === "reply" ? address : reverse(address, answersTopic),
        id,
        part: frame.kind === "reply" ? frame.part : 0,
        failure: { name: error.name, message, data: new Uint8Array(0) },
      },
      0,
    );
  }

  #nextHopTo(plexus: string): NextHop | undefined {
    const { channel, peer } = this.#routes.routeTo(plexus) ?? {};
    // "as": in a plexus, all channels have this class.
    return peer === undefined ? undefined : this.#hopOn(channel as ControlChannel, peer);
  }

  #hopOn(channel: ControlChannel, peer: string): NextHop {
    let hops = this.#hops.get(channel);
    if (hops === undefined) this.#hops.set(channel, (hops = new Map<string, NextHop>()));
    let hop = hops.get(peer);
    if (hop === undefined) {
      hop = new NextHop(this.#host, channel, peer, this.#writer, () => this.endpoint?.unblocked());
      evictOldest(hops.set(peer, hop), hopsPerChannelMax);
    }
    return hop;
  }
}

function withFields({ call }: ArrivalMetadata, fields: MessageFields): ArrivalMetadata {
  // A literal, because each typed request comes this way, and a spread is slower.
  if (fields instanceof IdOnlyFields) return { call, schemaId: fields.schemaId };
  return { ...metadataOf(fields), call };
}

function isNextHop(hop: Hop | undefined): hop is NextHop {
  return hop instanceof NextHop;
}
