/**
 * Carries the call frames of histories as unicasts of the type's own topic. They so have the filters and
 * permissions of a snapshot, need no offers, and reach no subscriber.
 *
 * Letters take the routes of the type's kept values, or else those of the descriptions.
 */
import { failureIncident } from "../../core/incident.ts";
import { ByteReader } from "../../protocol/byte-reader.ts";
import { ByteWriter } from "../../protocol/byte-writer.ts";
import { directionOf, directions } from "../../protocol/history/direction.ts";
import { relays } from "../../protocol/kept/channel.ts";
import { encodeKeptMessage } from "../../protocol/kept/control-codec.ts";
import { keptHopsMax, type Unicast } from "../../protocol/kept/control-messages.ts";
import { networkTopic } from "../../protocol/kept/network-topic.ts";
import {
  type CallFrame,
  type CallMessage,
  isRequesterFrame,
  type ResponderFrame,
} from "../../protocol/requests/call-frame.ts";
import { FrameReader } from "../../protocol/requests/frame-reader.ts";
import { FrameWriter } from "../../protocol/requests/frame-writer.ts";
import { joinBytes } from "../../protocol/zmtp/join-bytes.ts";
import { PeerError } from "../../util/errors.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import { ClientChannel } from "../control/channel.ts";
import type { ChannelRoute, ControlHandler, ControlRouter } from "../control/router.ts";
import { defer } from "../defer.ts";
import type { PlexusHost } from "../host.ts";
import type { HistoryResponder } from "./history-responder.ts";

/** One running fetch. */
export interface HistoryReader {
  receive(frame: ResponderFrame<CallMessage>): void;
  close(cause: Error): void;
}

type Routes = Pick<ControlRouter, "serve" | "routeTo">;

/** The size limit of a unicast if no transport on the way has a lower one. */
const unicastBytesMax = 32 * 1024;
const messageHead = { sequence: 0, fields: undefined } as const;

export class HistoryRouter implements ControlHandler {
  /** By session number. */
  readonly readers: Map<number, HistoryReader> = new Map();
  readonly #host: PlexusHost;
  readonly #router: Routes;
  readonly #writer = new FrameWriter();
  // A copy, because the transport may reuse its buffer.
  readonly #reader = new FrameReader<CallMessage>((_, { bytes }) => ({
    bytes: new Uint8Array(bytes),
  }));
  #responder: HistoryResponder | undefined;
  #sessionCount = 0;

  constructor(host: PlexusHost, router: Routes) {
    this.#host = host;
    this.#router = router;
  }

  /** Takes requests for the history of a topic from now on. */
  serve(topic: string): void {
    this.#router.serve(topic);
    import("./history-responder.ts").then(
      (code) => (this.#responder ??= new code.HistoryResponder(this.#host)),
      (cause: unknown) => {
        const incident = failureIncident("reactant-failed", "the history cannot be served", cause);
        this.#host.report({ topic, ganglion: this.#host.plexus.name, ...incident });
      },
    );
  }

  /** @returns The number of the reader's session. */
  addReader(reader: HistoryReader): number {
    this.readers.set(this.#sessionCount, reader);
    return this.#sessionCount++;
  }

  /** Drops the frame if there is no route. Its session repeats it. */
  send(frame: CallFrame<CallMessage>, back?: ChannelRoute): Wait {
    const { from, to, topic } = frame.address;
    if (to === from) {
      defer(() => this.#deliver(frame, undefined, unicastBytesMax));
      return undefined;
    }
    const route = back ?? this.#routeTo(topic, to);
    if (route === undefined) return undefined;
    if (frame.kind === "hello") route.channel.control.calls?.attend?.(topic, "replies");
    const message = "message" in frame ? frame.message : undefined;
    const address = { ...frame.address, topic: "" };
    const head = this.#writer.write({ ...frame, address }, 0, message && messageHead);
    return sendUnicast(
      route,
      { kind: "letter", topic, from, to: [to], hops: 0 },
      {
        direction: isRequesterFrame(frame) ? directions.toSender : directions.toReader,
        bytesMax: unicastBytesMax,
        frame: message ? joinBytes(head, message.bytes) : head,
      },
    );
  }

  typeUnicastReceived(message: Unicast, back: ChannelRoute): void {
    const { topic, from, hops } = message;
    const [to] = message.to;
    if (directionOf(message) === undefined || to === undefined) return;
    const reader = new ByteReader(message.content);
    const direction = reader.byte();
    const content = { direction, bytesMax: limitOn(back, reader.varint()), frame: reader.rest() };
    if (to !== this.#host.origin.text) {
      const next = this.#routeTo(topic, to);
      if (next !== undefined && hops < keptHopsMax && this.#forwards(topic, back, next))
        void sendUnicast(next, { ...message, hops: hops + 1 }, content);
      return;
    }
    const frame = this.#reader.read(content.frame);
    if (frame === undefined) return;
    if (isRequesterFrame(frame) !== (direction === directions.toSender))
      throw new PeerError("a call frame of a history in the wrong direction");
    // Permissions were checked for the unicast's address, and a server may have replaced its ids.
    const address = { from, to, topic, session: frame.address.session };
    this.#deliver({ ...frame, address }, back, content.bytesMax);
  }

  #deliver(frame: CallFrame<CallMessage>, back: ChannelRoute | undefined, bytesMax: number): void {
    if (!isRequesterFrame(frame)) this.readers.get(frame.address.session)?.receive(frame);
    else this.#responder?.receive(frame, { bytesMax, send: (reply) => this.send(reply, back) });
  }

  /** A type without `keep` has no routes of its own, and takes those of the descriptions. */
  #routeTo(topic: string, id: string): ChannelRoute | undefined {
    for (const each of [topic, networkTopic]) {
      // "as": in a plexus, all channels have this class.
      const route = this.#router.routeTo(each, id) as ChannelRoute | undefined;
      if (route?.peer === undefined || !route.channel.carries(topic)) continue;
      if ((route.channel.neighbours ?? route.channel.peers)?.has(route.peer) !== false)
        return route;
    }
    return undefined;
  }

  /** Whether the topic's messages take this way too. Descriptions go further. */
  #forwards(
    topic: string,
    { channel: from }: ChannelRoute,
    { channel: to }: ChannelRoute,
  ): boolean {
    if (!relays(from, to)) return false;
    if (from.ganglion === to.ganglion) return to instanceof ClientChannel;
    const isBridged = from.ganglion?.external === true && to.ganglion?.external === true;
    return !isBridged || this.#host.findSynapse(topic) !== undefined;
  }

  close(): void {
    this.#responder?.close();
    for (const reader of this.readers.values()) reader.close(this.#host.closedError());
  }
}

interface Content {
  readonly direction: number;
  /** The lowest size limit on the way so far. */
  readonly bytesMax: number;
  readonly frame: Uint8Array;
}

function limitOn({ channel, peer }: ChannelRoute, bytesMax: number): number {
  return Math.max(0, Math.min(bytesMax, channel.control.messageBytesMax?.(peer) ?? bytesMax));
}

function sendUnicast(route: ChannelRoute, head: Omit<Unicast, "content">, content: Content): Wait {
  const writer = new ByteWriter(content.frame.length + 16);
  writer.byte(content.direction);
  writer.varint(limitOn(route, content.bytesMax));
  writer.bytes(content.frame);
  const bytes = encodeKeptMessage({ ...head, content: writer.finish() });
  return route.channel.say(head.topic, bytes, route.peer);
}
