/**
 * One network connection to a broker, with an MQTT.js client of its own.
 *
 * The client never reconnects: it would queue without limit while offline, and resend refused
 * messages. It also ignores the broker's receive maximum, so this class limits what is in flight.
 */
import type {
  IClientOptions,
  IClientPublishOptions,
  IConnackPacket,
  MqttClient,
  Packet,
} from "mqtt";
import { type ClockTimer, systemClock } from "../../io/clock.ts";
import { type CoalescedWrites, coalesceWrites } from "../../io/coalesce-writes.ts";
import { asBuffer } from "../../io/node-buffer.ts";
import { TransportError } from "../../util/errors.ts";
import { CountWaiters } from "../../util/waiting/count-waiters.ts";
import { makeLatch } from "../../util/waiting/latch.ts";
import { SendWindow } from "../shared/send-window.ts";
import { AckWatch } from "./ack-watch.ts";
import type { MqttLibrary } from "./client-options.ts";
import { protocolErrorOf } from "./connect-error.ts";
import type { MqttMessage, Properties } from "./properties.ts";

/** What a connection needs from its link. */
export interface ConnectionOwner {
  received(message: MqttMessage): void;
  /** There is room for messages again. */
  writable(): void;
}

/** The outcome of a message at QoS 1. With `unheard`, the broker accepted it, but had no subscriber. */
export type Outcome = "accepted" | "unheard" | "unconfirmed" | TransportError;

/** The reply to a SUBSCRIBE: undefined if it is granted, the refusal, or none. */
export type SubAck = Error | "dropped" | undefined;

export interface SubscribeOptions {
  readonly id: number;
  readonly qos: 0 | 1;
  readonly noLocal: boolean;
  readonly wantsReplay: boolean;
}

/** The members of Node's sockets that the library's stream type omits. */
interface Socket {
  readonly bytesRead?: number;
  setNoDelay?(isOn: boolean): void;
  ref?(): void;
  unref?(): void;
}

/** The limit for unconfirmed bytes, at each QoS. */
const windowBytes = 1024 * 1024;
const inFlightMax = 1_000;
const missedHeartbeatsMax = 3;
/** The reason codes of a PUBACK. Source: MQTT 5.0, 3.4.2.1. */
const noSubscribersCode = 0x10;
export const notAuthorizedCode = 0x87;
/** A broker may check a permission or store a message first, and answer later requests meanwhile. */
const patienceMs = { plain: 250, subscribe: 2_000, publish: 5_000 };
/** A topic on which nobody publishes. */
const markerTopic = "plexo/$marker";
export const queueRemedy =
  "raise max_queued_messages in mosquitto.conf, or your broker's queue limit";

export class MqttConnection {
  readonly isVersion5: boolean;
  /** Resolves at the CONNACK. Rejects with the library's error. */
  readonly opened: Promise<void>;
  /** Resolves with the reason, if one is known. */
  readonly closed: Promise<Error | undefined>;
  readonly #client: MqttClient;
  readonly #owner: ConnectionOwner;
  readonly #window: SendWindow;
  readonly #writes: CoalescedWrites;
  /** The callers of `ping`, by the number of their PINGREQ. */
  readonly #pings = new CountWaiters();
  readonly #watch = new AckWatch((replied) => this.#client.unsubscribe(markerTopic, replied));
  #pingCount = 0;
  #pongCount = 0;
  /** The callbacks of the messages that await a PUBACK. */
  readonly #inFlight = new Set<(outcome: Outcome) => void>();
  #inFlightBytes = 0;
  readonly #acks = new CountWaiters();
  #ackCount = 0;
  #lastAckCode: number | undefined;
  #limits: NonNullable<IConnackPacket["properties"]> = {};
  #heartbeat: ClockTimer | undefined;
  #missedCount = 0;
  #isReferenced = true;
  #isClosed = false;
  #isRefillDue = false;
  #awaitsReply = false;
  #cause: Error | undefined;

  constructor(
    library: MqttLibrary,
    options: IClientOptions,
    heartbeatMs: number,
    owner: ConnectionOwner,
  ) {
    this.#owner = owner;
    this.isVersion5 = options.protocolVersion === 5;
    this.#window = new SendWindow(
      windowBytes,
      () => this.#ping(),
      () => owner.writable(),
    );
    const client = library.connect({
      ...options,
      clean: true,
      reconnectPeriod: 0,
      resubscribe: false,
    });
    this.#client = client;
    // The CONNECT is written. Stop the library's own heartbeat, whose timer would hold the process.
    client.options.keepalive = 0;
    // mosquitto can exceed the Maximum Packet Size by one byte, at which the library would disconnect.
    // Its check saves no memory, because it comes after the whole packet.
    client.options.properties = {};
    this.#socket.setNoDelay?.(true);
    this.#writes = coalesceWrites(client.stream);
    client.stream.once(options.protocol === "mqtts" ? "secureConnect" : "connect", () => {
      this.#awaitsReply = true;
    });
    client.stream.prependOnceListener("data", (reply: Uint8Array) => {
      this.#awaitsReply = false;
      const error = protocolErrorOf(reply);
      if (error !== undefined) this.destroy(error);
    });
    client.on("error", (cause) => this.destroy(explained(cause)));
    client.on("packetreceive", (packet) => this.#receive(packet));
    // "as": a received payload is always a Buffer.
    client.on("message", (_topic, _payload, packet) => owner.received(packet as MqttMessage));
    this.closed = new Promise((resolve) => {
      client.once("close", () => {
        this.#end();
        resolve(this.#cause);
      });
    });
    this.opened = new Promise((resolve, reject) => {
      client.once("connect", ({ properties = {} }) => {
        this.#limits = properties;
        // A broker may demand a shorter keep-alive, in seconds.
        this.#beat(Math.min(heartbeatMs, (properties.serverKeepAlive || Infinity) * 500));
        resolve();
      });
      void this.closed.then((cause) => reject(cause ?? new Error("the connection was closed")));
    });
  }

  get #socket(): Socket {
    // "as": the stream is a TCP or TLS socket.
    return this.#client.stream as Socket;
  }

  /** After `opened` has rejected: true if the server took the connection, and sent nothing. */
  get wasIgnored(): boolean {
    return this.#awaitsReply;
  }

  /** After `opened` has rejected: true if the server closed the connection without a reply. */
  get wasDropped(): boolean {
    // "as": reading a member of any error is safe.
    const code = (this.#cause as { readonly code?: unknown } | undefined)?.code;
    return this.#awaitsReply && (this.#cause === undefined || code === "ECONNRESET");
  }

  /** The size limit of the broker. */
  get packetBytesMax(): number {
    return this.#limits.maximumPacketSize ?? Number.POSITIVE_INFINITY;
  }

  get hasSubscriptionIds(): boolean {
    return this.isVersion5 && this.#limits.subscriptionIdentifiersAvailable !== false;
  }

  get hasSharedSubscriptions(): boolean {
    return this.isVersion5 && this.#limits.sharedSubscriptionAvailable !== false;
  }

  get isWritable(): boolean {
    return (
      !this.#isClosed &&
      this.#window.hasRoom &&
      this.#inFlightBytes < windowBytes &&
      this.#inFlight.size < Math.min(this.#limits.receiveMaximum ?? inFlightMax, inFlightMax)
    );
  }

  /** How many messages were given to `publish` with `byteCount`, and may not have arrived. */
  get unconfirmedCount(): number {
    return this.#window.unconfirmedCount;
  }

  #receive(packet: Packet): void {
    this.#missedCount = 0;
    if (packet.cmd === "puback") this.#lastAckCode = packet.reasonCode;
    else if (packet.cmd === "pingresp" && this.#pongCount < this.#pingCount) {
      this.#pings.reached(++this.#pongCount);
    } else if (packet.cmd === "disconnect") {
      const { reasonCode = 0, properties: { reasonString } = {} } = packet;
      const what = `the broker disconnected with reason code 0x${reasonCode.toString(16)}`;
      const message = reasonString
        ? `${what}: ${JSON.stringify(reasonString.slice(0, 300))}`
        : what;
      this.destroy(new TransportError(message, { details: { reasonCode } }));
    }
  }

  /** Counts heartbeats instead of time, so that a blocked process does not blame the broker. */
  #beat(intervalMs: number): void {
    if (this.#isClosed || intervalMs === Infinity) return;
    this.#heartbeat = systemClock.startTimer(intervalMs, () => {
      if (this.#window.excusesSilence(this.#socket.bytesRead ?? 0)) this.#missedCount = 0;
      if (this.#missedCount++ === missedHeartbeatsMax) {
        this.destroy(new TransportError(`the broker missed ${missedHeartbeatsMax} heartbeats`));
        return;
      }
      this.#window.flushed().catch(() => {});
      this.#beat(intervalMs);
    });
    this.#heartbeat.unref();
  }

  /** A broker handles packets in order, so its PINGRESP confirms everything sent before. */
  async #ping(): Promise<void> {
    const number = ++this.#pingCount;
    if (!this.#isClosed) {
      const answered = this.#pings.wait(number);
      // The reply to the watch's later request confirms as much as the PINGRESP.
      const giveUp = (): void => {
        this.#pongCount = Math.max(this.#pongCount, number);
        this.#pings.reached(this.#pongCount);
      };
      this.#watch.add(giveUp, patienceMs.plain);
      this.#client.sendPing();
      await answered;
      this.#watch.delete(giveUp);
    }
    if (this.#pongCount < number) throw new TransportError("it was lost");
  }

  /** True while the operating system has not accepted all written bytes. */
  get hasBufferedBytes(): boolean {
    return this.#writes.hasBufferedBytes() || this.#client.stream.writableLength > 0;
  }

  /** Resolves when the broker has everything sent before. Rejects if the connection breaks. */
  async flushed(): Promise<void> {
    const count = this.#ackCount + this.#inFlight.size;
    await this.#window.flushed();
    if (this.#ackCount < count && !this.#isClosed) await this.#acks.wait(count);
    if (this.#ackCount < count) throw new TransportError("it was lost");
  }

  /**
   * Publishes at QoS 0. The packet must fit `packetBytesMax`.
   * @param byteCount The size of the packet. Undefined for a message whose loss is not counted.
   */
  publish(topic: string, payload: Uint8Array, properties?: Properties, byteCount?: number): void {
    this.#client.publish(topic, asBuffer(payload), optionsOf(0, false, properties));
    if (byteCount !== undefined) this.#window.add(byteCount);
  }

  /** Publishes at QoS 1, if the broker supports it. Call it only while `isWritable`. */
  publishConfirmed(
    topic: string,
    payload: Uint8Array,
    properties: Properties | undefined,
    retain: boolean,
    settled: (outcome: Outcome) => void,
  ): void {
    const settle = (outcome: Outcome): void => {
      if (!this.#inFlight.delete(settle)) return;
      this.#watch.delete(giveUp);
      this.#inFlightBytes -= payload.length;
      settled(outcome);
      if (outcome === "unconfirmed") return;
      this.#acks.reached(++this.#ackCount);
      this.#refillSoon();
    };
    const giveUp = (): void => {
      const what = `the MQTT broker did not acknowledge a message to ${topic}, which may have arrived`;
      settle(new TransportError(`${what}; ${queueRemedy}`, { details: { isUnconfirmed: true } }));
    };
    this.#watch.add(giveUp, patienceMs.publish);
    this.#inFlight.add(settle);
    this.#inFlightBytes += payload.length;
    const qos = this.#limits.maximumQoS === 0 ? 0 : 1;
    this.#client.publish(topic, asBuffer(payload), optionsOf(qos, retain, properties), (cause) => {
      if (cause?.message === "Connection closed") settle("unconfirmed");
      else if (cause)
        settle(
          new TransportError(`the MQTT broker refused a message to ${topic}: ${cause.message}`, {
            cause,
          }),
        );
      else if (qos === 1) settle(this.#lastAckCode === noSubscribersCode ? "unheard" : "accepted");
      else
        this.#ping().then(
          () => settle("accepted"),
          () => {},
        );
    });
  }

  /** Waits for the other acknowledgements that have arrived, so that the next messages share a write. */
  #refillSoon(): void {
    if (this.#isRefillDue) return;
    this.#isRefillDue = true;
    queueMicrotask(() => {
      this.#isRefillDue = false;
      this.#owner.writable();
      // Senders that were blocked run next. The broker can work meanwhile.
      this.#writes.writeNow();
    });
  }

  /** Does not resolve if the connection breaks. */
  subscribe(filters: readonly string[], options: SubscribeOptions): Promise<SubAck> {
    const { id, noLocal, wantsReplay } = options;
    const qos = this.#limits.maximumQoS === 0 ? 0 : options.qos;
    const properties = this.hasSubscriptionIds
      ? { properties: { subscriptionIdentifier: id } }
      : {};
    const all = { qos, nl: noLocal, rh: wantsReplay ? 0 : 2, ...properties } as const;
    return new Promise((resolve) => {
      const giveUp = (): void => resolve("dropped");
      this.#watch.add(giveUp, patienceMs.subscribe);
      this.#client.subscribe([...filters], all, (cause) => {
        this.#watch.delete(giveUp);
        if (cause?.message !== "Connection closed") resolve(cause ?? undefined);
      });
    });
  }

  /** Resolves when the subscription's last message has arrived, or the connection has broken. */
  async unsubscribe(filter: string): Promise<void> {
    if (this.#isClosed) return;
    const done = makeLatch();
    const open = (): void => done.open();
    this.#watch.add(open, patienceMs.plain);
    this.#client.unsubscribe(filter, open);
    await done.opened;
    this.#watch.delete(open);
  }

  /**
   * Resolves when the retained messages of the acknowledged subscriptions have arrived. MQTT does not
   * mark their end, but they precede the replies to later requests.
   */
  replayed(): Promise<void> {
    // mosquitto withholds them while its socket is full, until the next SUBSCRIBE.
    if (!this.#isClosed) this.#client.subscribe(markerTopic, () => {});
    return this.unsubscribe(markerTopic);
  }

  /** Sets whether the connection keeps the process alive. */
  hold(isReferenced: boolean): void {
    if (isReferenced === this.#isReferenced) return;
    this.#isReferenced = isReferenced;
    if (isReferenced) this.#socket.ref?.();
    else this.#socket.unref?.();
  }

  /** Sends a DISCONNECT, after which the broker discards the will. */
  disconnect(): void {
    if (!this.#isClosed) this.#client.end();
  }

  destroy(cause?: Error): void {
    this.#cause ??= cause;
    this.#client.stream.destroy();
  }

  #end(): void {
    this.#isClosed = true;
    this.#heartbeat?.cancel();
    this.#watch.close();
    for (const settle of [...this.#inFlight]) settle("unconfirmed");
    this.#pings.reached(Infinity);
    this.#acks.reached(Infinity);
  }
}

/** mosquitto 2.0 refuses a long message with a reason code that a PUBACK may not have. */
function explained(cause: Error): Error {
  if (!cause.message.includes("Invalid puback reason code")) return cause;
  const why = "the broker refused a message, probably because it exceeds message_size_limit";
  return new TransportError(`${why}; set max_packet_size instead, which clients are told`, {
    cause,
  });
}

function optionsOf(
  qos: 0 | 1,
  retain: boolean,
  given: Properties | undefined,
): IClientPublishOptions {
  if (given === undefined) return { qos, retain };
  const { userProperties, responseTopic, correlationData } = given;
  const properties: IClientPublishOptions["properties"] = {};
  if (userProperties !== undefined) properties.userProperties = userProperties;
  if (responseTopic !== undefined) properties.responseTopic = responseTopic;
  if (correlationData !== undefined) properties.correlationData = asBuffer(correlationData);
  return { qos, retain, properties };
}
