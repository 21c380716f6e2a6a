/** The base class of pair and pub/sub: connection options, loss counting and incoming messages. */

import type { ArrivalMetadata } from "../../core/impulse.ts";
import { arrivedLabel, type Label, Origin } from "../../core/impulse-id.ts";
import { type DropReason, failureIncident, type IncidentCode } from "../../core/incident.ts";
import { metadataOf } from "../../core/metadata-fields.ts";
import type { Talk } from "../../core/talk.ts";
import { isTopic, topicBytesMax } from "../../core/topic.ts";
import type { PeerAddress, StreamAddress } from "../../io/address.ts";
import { completeBackOff } from "../../io/back-off.ts";
import type { CloseReason } from "../../io/connection.ts";
import type { ConnectorOptions } from "../../io/connector.ts";
import { checkListenerOptions, type ListenerOptions } from "../../io/listener.ts";
import type { CompactReader } from "../../protocol/compact/reader.ts";
import { decodeTopic } from "../../protocol/decode-topic.ts";
import type { Span } from "../../protocol/span.ts";
import type { PlexoIdentity } from "../../protocol/zmtp/metadata.ts";
import type { SocketType } from "../../protocol/zmtp/socket-type.ts";
import { checkCount, checkMilliseconds } from "../../util/checks/ranges.ts";
import { PeerError } from "../../util/errors.ts";
import { because } from "../../util/text/failure-reason.ts";
import { version } from "../../util/version.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import { ConnectionCalls, type ConnectionCallsOwner } from "../control/connection-calls.ts";
import { ConnectionControl, type ConnectionControlOwner } from "../control/connection-control.ts";
import { checkCurve } from "../curve/option.ts";
import { PauseGuard, pauseRemedy } from "../pauses/pause-guard.ts";
import { TopicIndex } from "../topic-index.ts";
import { TransportGanglion, type WireSynapse } from "../transport.ts";
import { formatInstanceId } from "./instance-id.ts";
import type { WireLink } from "./link.ts";
import type { NumberedSynapses } from "./numbered-synapses.ts";
import type { StreamOptions } from "./options.ts";

const messageBytesMaxDefault = 64 * 1024 * 1024;
const heartbeatDefault = { intervalMs: 2_000, timeoutMs: 10_000 };

/** @typeParam S The transport's per-topic state. */
export abstract class SocketGanglion<S extends WireSynapse> extends TransportGanglion<S> {
  protected readonly messageBytesMax: number;
  /** How long a peer may be idle while a caller waits for it. */
  protected readonly silenceMsMax: number;
  /** The unique id by which plexo peers know this ganglion. */
  protected readonly instanceId: string = new Origin().text;
  /** @internal Watches the links on which this ganglion sends messages. */
  protected readonly pauses: PauseGuard<WireLink> = new PauseGuard({
    timeoutMs: () => this.silenceMsMax,
    // Non-plexo peers have no timeout by default, and a PING can cost their unread messages.
    probe: (link) => (link.isPlexoPeer ? link.probe() : Promise.resolve()),
    suspicionChanged: (link, isSuspect) => link.setSuspect(isSuspect),
    probed: () => this.readinessChanged(),
  });
  #control: ConnectionControl | undefined;
  #calls: ConnectionCalls | undefined;
  #topics = this.#indexTopics();

  /** @throws {UsageError} if an option is invalid. */
  constructor(
    options: StreamOptions & { readonly bind?: StreamAddress | undefined },
    name: string,
  ) {
    super(options, name);
    if (options.socketMode !== undefined && options.bind?.path === undefined) {
      this.ignoreOption("socketMode", "it applies only to a Unix-domain socket that is bound here");
    }
    const { messageBytesMax, sendHighWaterBytes, queueBytesMax, connectTimeoutMs } = options;
    this.messageBytesMax = checkCount("messageBytesMax", messageBytesMax ?? messageBytesMaxDefault);
    this.silenceMsMax = options.heartbeat?.timeoutMs ?? heartbeatDefault.timeoutMs;
    if (sendHighWaterBytes !== undefined) checkCount("sendHighWaterBytes", sendHighWaterBytes);
    if (queueBytesMax !== undefined) checkCount("queueBytesMax", queueBytesMax);
    if (connectTimeoutMs !== undefined) checkMilliseconds("connectTimeoutMs", connectTimeoutMs);
  }

  /**
   * @param more Options that are specific to the subclass.
   * @throws {UsageError} if an option is invalid.
   */
  protected connectionOptions(
    socketType: SocketType,
    options: StreamOptions,
    more: Partial<ListenerOptions> = {},
  ): ConnectorOptions & ListenerOptions {
    const { handshakeTimeoutMs, sendHighWaterBytes, socketMode, heartbeat } = options;
    const curve = options.curve && checkCurve(options.curve);
    const identity = (): PlexoIdentity => this.#identity;
    const connectionOptions: ConnectorOptions & ListenerOptions = {
      socketType,
      // Read for each connection, because the ganglion may have joined a plexus meanwhile.
      get plexo() {
        return identity();
      },
      bodyBytesMax: this.messageBytesMax,
      handshakeTimeoutMs,
      heartbeat: {
        intervalMs: heartbeat?.intervalMs ?? heartbeatDefault.intervalMs,
        timeoutMs: this.silenceMsMax,
        ttlMs: 0,
      },
      heartbeatWith: heartbeat?.foreignPeers ? "all" : "ours",
      sendHighWaterBytes,
      connectTimeoutMs: options.connectTimeoutMs,
      // Only connectors retry. Validate here so that a listener also reports an invalid value.
      ...completeBackOff(options),
      socketMode,
      mechanismAt: curve && ((address) => curve.mechanismAt(address)),
      ...more,
    };
    checkListenerOptions(connectionOptions);
    return connectionOptions;
  }

  /** All connections, including those in their handshake. */
  protected abstract links(): Iterable<WireLink>;

  /** Also notifies connected peers. */
  protected override junctionChanged(): void {
    super.junctionChanged();
    this.identityChanged();
  }

  protected override identityChanged(): void {
    const { nodeId, watches } = this.junction ?? {};
    for (const link of this.links()) link.sendIdentity({ nodeId, watches });
  }

  /** What plexo peers learn about this ganglion. */
  get #identity(): PlexoIdentity {
    const ids = { nodeId: this.junction?.nodeId, ganglionId: this.instanceId };
    const { messageBytesMax } = this;
    const { watches } = this.junction ?? {};
    return {
      version,
      instanceId: formatInstanceId(ids),
      messageBytesMax,
      confirmsMarks: true,
      watches,
    };
  }

  // Control messages.

  protected abstract talkOwner(): ConnectionControlOwner;

  protected abstract callsOwner(): ConnectionCallsOwner;

  /** Call when a peer has connected, disconnected or updated its identity. */
  protected peersChanged(): void {
    this.#calls?.linksChanged();
    this.junction?.talkersChanged?.(this);
  }

  protected override get plexusTalk(): Talk {
    this.#calls ??= new ConnectionCalls(this.carrierHost, this.callsOwner());
    this.#control ??= new ConnectionControl(
      this.instanceId,
      this.talkOwner(),
      this.#calls,
      (topic, cause) => this.droppedElsewhere("unsendable", topic, cause),
    );
    return this.#control;
  }

  /** Passes a peer's control message to the plexus. */
  protected talked(message: Uint8Array, { peerId }: WireLink): Wait {
    const wait = this.junction?.heard?.(message, this, peerId);
    return wait instanceof Promise ? wait : undefined;
  }

  /** True if the link leads to this ganglion itself. */
  protected isItself(link: WireLink): boolean {
    return link.peerId === this.instanceId;
  }

  // Incidents.

  /** Like `connectionFailed`, for the listening side. */
  protected listenerFailed(cause: NonNullable<CloseReason>, place?: PeerAddress): void {
    const { greetingBytes, timeoutMs } = cause.details;
    const isProbe = greetingBytes === 0 && timeoutMs === undefined;
    this.connectionFailed(cause, place, isProbe ? "port-probe" : undefined);
  }

  /** @param place The address of the peer, if the cause does not name it. */
  protected connectionFailed(
    cause: NonNullable<CloseReason>,
    place?: PeerAddress,
    code?: IncidentCode,
  ): void {
    if (this.isClosing) return;
    if (place === undefined) {
      this.report(failureIncident("connection-failed", "a connection failed", cause));
    } else {
      const { remote, address } = place;
      const what = `a connection with ${remote} failed`;
      this.report({ remote, ...failureIncident("connection-failed", what, cause, code) }, address);
    }
  }

  /**
   * Counts the messages that a closed link may have lost: unconfirmed ones and late arrivals.
   * @param heldCount How many of the unconfirmed ones will be sent again.
   */
  protected countLost(link: WireLink, heldCount = 0): void {
    const { discardedCount, remote } = link;
    const unconfirmed = link.unconfirmed - heldCount;
    const hint = link.isSuspect ? `; this process was blocked or paused, so ${pauseRemedy}` : "";
    const message = `the connection to ${remote} ended; messages sent on it may not have arrived${hint}`;
    if (unconfirmed > 0 && link.hasMissedOnlyCopies)
      this.otherCounters.countDropped("closed", unconfirmed);
    else this.#dropped("unconfirmed", unconfirmed, message, link);
    this.countUntaken(link, discardedCount);
  }

  /** Counts messages that had arrived on a closed link, and were dropped. */
  protected countUntaken(link: WireLink, count: number): void {
    this.otherCounters.received += count;
    const ended = `the connection to ${link.remote} ended`;
    const message = `${ended}; messages that arrived while it was closing were dropped`;
    this.#dropped("closed", count, message, link);
  }

  #dropped(
    reason: DropReason,
    count: number,
    message: string,
    { remote, address }: WireLink,
  ): void {
    if (count === 0) return;
    this.otherCounters.countDropped(reason, count);
    this.report({ kind: "dropped", reason, count, message, remote }, address);
  }

  /** Counts and reports a malformed message. */
  protected malformed(cause: PeerError, { remote, address }: WireLink): void {
    this.otherCounters.received += 1;
    this.otherCounters.countDropped("malformed", 1);
    const message = because(`a malformed message from ${remote} was dropped`, cause);
    this.report({ kind: "dropped", reason: "malformed", message, remote, cause }, address);
  }

  #indexTopics(): TopicIndex<S> {
    return new TopicIndex((topic) => this.synapseAskedFor(topic));
  }

  protected override topicsForgotten(): void {
    this.#topics = this.#indexTopics();
  }

  /**
   * Handles an incoming message whose topic is still in bytes.
   * @throws {PeerError} if its topic is invalid. The message is not counted then.
   */
  protected arrivedBytes(
    topic: Span,
    payload: Uint8Array,
    id: Label | undefined,
    notes?: ArrivalMetadata,
  ): Wait {
    checkTopicLength(topic.byteCount);
    const label = id === undefined ? undefined : arrivedLabel(id);
    const synapse = this.#topics.find(topic);
    if (synapse !== undefined) return this.arrivedAt(synapse, payload, label, notes);
    return this.arrived(checkedTopic(decodeTopic(topic)), payload, label, notes);
  }

  /**
   * Handles an incoming message in the compact form.
   * @param synapses The synapse cache of the message's connection.
   * @throws {PeerError} like `arrivedBytes`.
   */
  protected arrivedNumbered(
    message: CompactReader,
    synapses: NumberedSynapses<S>,
    link: WireLink,
  ): Wait {
    const { payload, fields } = message;
    const label = message.labelled ? arrivedLabel(message) : undefined;
    const notes = fields && metadataOf(fields);
    const known = synapses.get(message.slot, this.#topics);
    const synapse = known ?? this.#findNumbered(message, synapses);
    if (synapse !== undefined) return this.arrivedAt(synapse, payload, label, notes, link);
    return this.arrived(checkedTopic(decodeTopic(message.topic)), payload, label, notes, link);
  }

  #findNumbered(
    { slot: place, topic }: CompactReader,
    synapses: NumberedSynapses<S>,
  ): S | undefined {
    checkTopicLength(topic.byteCount);
    // Look a numbered topic up by its text, because it needs no entry in the index.
    const synapse =
      place === 0 ? this.#topics.find(topic) : this.synapseAskedFor(decodeTopic(topic));
    if (synapse !== undefined) synapses.set(place, this.#topics, synapse);
    return synapse;
  }
}

/** Checks the length before the topic is decoded. @throws {PeerError} */
function checkTopicLength(byteCount: number): void {
  if (byteCount <= topicBytesMax) return;
  throw new PeerError(`topic of ${byteCount} bytes, at most ${topicBytesMax} accepted`, {
    details: { byteCount, topicBytesMax },
  });
}

/** @throws {PeerError} if the topic is invalid. */
function checkedTopic(topic: string): string {
  if (isTopic(topic)) return topic;
  throw new PeerError(
    `${JSON.stringify(topic)} is not a topic: one of its parts is empty or contains an invalid character`,
    { details: { topic } },
  );
}
