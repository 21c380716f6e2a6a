/**
 * Carries request/reply frames through a broker (NATS or MQTT). A request is published on the topic
 * of its type, with the frame head in a header, so that the permissions of that topic apply to it.
 * Among replicas, the frame may travel separately; see `direct/`.
 * All other frames go to the control topic of the target peer.
 */

import {
  type CallCarrier,
  type CarrierHost,
  checkFrameLength,
  type OutgoingFrame,
  withCallMark,
} from "../../core/call-carrier.ts";
import type { ArrivalMetadata, Impulse } from "../../core/impulse.ts";
import type { WireSynapse } from "../../ganglion/transport.ts";
import type { Outbox } from "../../ganglion/wire/outbox.ts";
import { callKinds, isOrderedFrame, isResponderFrame } from "../../protocol/requests/call-kinds.ts";
import {
  type CallTarget,
  callRoles,
  encodeCallMark,
  frameOf,
  headsFor,
  signedHead,
} from "../../protocol/requests/call-mark.ts";
import { joinBytes } from "../../protocol/zmtp/join-bytes.ts";
import { UsageError } from "../../util/errors.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import type { BrokeredControl } from "./control-carrier.ts";
import type { ControlMedium } from "./control-medium.ts";
import { type DirectOwner, DirectRequests, type Membership } from "./direct/direct-requests.ts";
import {
  type Marks,
  marksBytesMax,
  otherHeadersBytes,
  withoutKeptMarks,
  withSchemaMark,
} from "./marks.ts";
import { type OutgoingTraces, traceByteCount } from "./outgoing-traces.ts";

export interface BrokeredCallsParts<S extends WireSynapse> {
  readonly host: CarrierHost<S>;
  readonly link: ControlMedium;
  readonly control: BrokeredControl;
  readonly outbox: Outbox<S>;
  readonly traces: OutgoingTraces;
  readonly schemaBytesMax: number;
  readonly hasStream: boolean;
  readonly hasGroup: boolean;
  /** Undefined if this connection does not use direct requests. */
  readonly directOwner: DirectOwner | undefined;
  frameReceived(frame: Uint8Array, peer: string, topic: string): void;
}

/** The frames of one request. With `askAll` there are several, which share one message. */
interface PendingRequest {
  readonly impulse: Impulse;
  readonly marks: Marks | undefined;
  readonly targets: CallTarget[];
  /** The targets whose frames go to their own subjects. */
  readonly directTargets: CallTarget[];
  byteCount: number;
}

/** Room for the id, the send time, the schema id, the header names, and the names of two peers. */
const headersBytesMax = 256;

/** @typeParam S The transport's per-topic state. */
export abstract class BrokeredCalls<S extends WireSynapse> implements CallCarrier {
  readonly mergesFrames = true;
  readonly direct: DirectRequests | undefined;
  readonly #parts: BrokeredCallsParts<S>;
  readonly #subscribedTopics = new Set<string>();
  #pending: PendingRequest | undefined;
  /** The outbox's backpressure for the most recently queued request. */
  #wait: Wait;

  constructor(parts: BrokeredCallsParts<S>) {
    this.#parts = parts;
    const { link: medium, control, outbox, directOwner: owner } = parts;
    this.direct =
      owner &&
      new DirectRequests({
        medium,
        control,
        owner,
        afterRequests: (act) => {
          this.#flush();
          void outbox.after(act, 0);
        },
        requested: (topic, payload, mark) => this.#receiveFrames(topic, payload, mark),
      });
  }

  /** Subscribes to a topic outside any queue group, and passes its messages to `receive`. */
  protected abstract subscribe(topic: string): void;
  /** Returns a function that publishes the request. It is called when the outbox has room. */
  protected abstract prepare(
    synapse: S,
    impulse: Impulse,
    marks: Marks,
    byteCount: number,
  ): () => void;

  reaches(): boolean {
    return this.#parts.link.isConnected;
  }

  check(frame: OutgoingFrame): void {
    if (frame.impulse !== undefined) this.#parts.host.checkSize(frame.impulse);
    const bytesMax = this.#parts.link.messageBytesMax - overheadOf(frame);
    const { server, limit } = this.#parts.link.names;
    checkFrameLength(frame, bytesMax, limit);
    // In hexadecimal, this leaves half of the headers to the trace and to further responders.
    if (frame.head[0] === callKinds.request && frame.head.length > marksBytesMax / 4)
      throw new UsageError(`the metadata of a request of ${frame.topic} is too long for ${server}`);
  }

  takesSchema({ head, impulse }: OutgoingFrame, schemaByteCount: number): boolean {
    const { link, traces, schemaBytesMax } = this.#parts;
    if (impulse === undefined || head[0] !== callKinds.request)
      return schemaByteCount <= schemaBytesMax;
    // The head of a request is in hexadecimal, beside headers that `check` does not count.
    const headersBytes = 2 * head.length + otherHeadersBytes + traces.bytesMaxOf(impulse);
    return (
      2 * schemaByteCount <= schemaBytesMax &&
      headersBytes + impulse.bytes.length <= link.messageBytesMax
    );
  }

  send(frame: OutgoingFrame): Wait {
    const { host, control, outbox, hasStream } = this.#parts;
    const { peer, topic, head, impulse } = frame;
    if (impulse !== undefined) host.sent(impulse);
    if (impulse !== undefined && head[0] === callKinds.request) return this.#add(frame, impulse);
    this.#flush();
    if (head[0] === callKinds.hello) this.direct?.beforeHello(head, peer);
    if (isOrderedFrame(head)) return outbox.after(() => void control.say(topic, head, peer), 0);
    const message = impulse ? joinBytes(head, impulse.bytes) : head;
    const say = (): Wait => control.say(topic, message, peer);
    // A stream promises no order across types, and its messages also wait for other reasons.
    return isResponderFrame(head) && !hasStream ? outbox.reply(say, message.length) : say();
  }

  /** Always publishes a copy of a reply: the server does not report whether it has subscribers. */
  publish(impulse: Impulse, peers: readonly string[]): void {
    const role = impulse.call?.[0] ?? callRoles.request;
    // A request frame already is an ordinary message, which subscribers receive.
    if (role !== callRoles.reply && peers.length > 0) return;
    const targets = peers.map((peer) => ({ peer }));
    this.#parts.host.offer(withCallMark(impulse, encodeCallMark(role, targets)));
  }

  received(impulse: Impulse): Wait {
    return this.#parts.host.received(impulse);
  }

  attend(topic: string, kind: "requests" | "forwarded" | "replies"): void {
    const { control, hasStream, hasGroup } = this.#parts;
    // A responder already subscribes outside its queue group.
    const isShared = hasStream || (hasGroup && kind === "forwarded");
    if (kind === "replies") control.pin(topic);
    else if (isShared && !this.#subscribedTopics.has(topic)) {
      // Requests bypass queue groups and stream consumers, which share, delay or replay messages.
      this.#subscribedTopics.add(topic);
      this.subscribe(topic);
    }
  }

  /** The plexus becomes a responder of a topic. See `DirectRequests.join`. */
  join(topic: string): Membership | undefined {
    this.#parts.control.respondsTo(topic);
    return this.direct?.join(topic);
  }

  subscribersChanged(topic: string): void {
    this.direct?.replicaOf(topic)?.update();
  }

  /**
   * Extracts the frames addressed to this peer from a received message, and passes them on.
   * @throws {PeerError} if the call mark is malformed.
   */
  receive(topic: string, payload: Uint8Array, metadata: ArrivalMetadata): void {
    const { call } = metadata;
    if (call?.[0] !== callRoles.request) return;
    this.#parts.host.schemas.receive(metadata);
    this.direct?.replicaOf(topic)?.observe(call);
    this.#receiveFrames(topic, payload, call);
  }

  #receiveFrames(topic: string, payload: Uint8Array, mark: Uint8Array): void {
    for (const head of headsFor(mark, this.#parts.control.name)) {
      if (head.length === 0) continue;
      const [frame, sender] = frameOf(head, payload);
      // Validate the sender's name, because it becomes part of a topic.
      if (/^[0-9a-f]{16}$/.test(sender)) this.#parts.frameReceived(frame, sender, topic);
    }
  }

  #add(frame: OutgoingFrame, impulse: Impulse): Wait {
    const { link, control, traces } = this.#parts;
    const byteCount = frame.head.length + overheadOf(frame);
    const { impulse: before, byteCount: beforeByteCount = 0 } = this.#pending ?? {};
    if (before !== impulse || beforeByteCount + byteCount > link.messageBytesMax) this.#flush();
    if (this.#pending === undefined) {
      traces.capture(impulse);
      const marks = traces.marksOf(impulse);
      this.#pending = {
        impulse,
        marks,
        targets: [],
        directTargets: [],
        byteCount: impulse.bytes.length + traceByteCount(marks?.trace),
      };
      queueMicrotask(() => this.#flush());
    }
    const { peer, topic } = frame;
    const target = { peer, head: signedHead(control.name, frame.head) };
    const isDirect = this.direct?.paths.choose(topic, peer) === "direct";
    if (isDirect) this.#pending.directTargets.push(target);
    this.#pending.targets.push(isDirect ? { peer } : target);
    this.#pending.byteCount += byteCount;
    return this.#wait;
  }

  #flush(): void {
    if (this.#pending === undefined) return;
    const { impulse, marks, targets, directTargets, byteCount } = this.#pending;
    this.#pending = undefined;
    const { host, link, outbox, schemaBytesMax } = this.#parts;
    const roomBytes = link.messageBytesMax - impulse.bytes.length;
    const call = encodeCallMark(callRoles.request, targets);
    const publish = this.prepare(
      host.synapseOf(impulse),
      impulse,
      // A forwarded request may have the schema in its head too, at twice the length.
      withSchemaMark(impulse, withoutKeptMarks({ ...marks, call }), roomBytes, schemaBytesMax / 3),
      byteCount,
    );
    const wait = outbox.after(() => {
      publish();
      this.direct?.send(impulse, directTargets);
    }, byteCount);
    this.#wait = wait;
    void wait?.then(() => {
      if (this.#wait === wait) this.#wait = undefined;
    });
  }
}

/** The bytes that the transport adds to head and payload. A header takes two hex digits per byte. */
function overheadOf({ head, impulse }: OutgoingFrame): number {
  return headersBytesMax + (impulse === undefined ? 0 : head.length);
}
