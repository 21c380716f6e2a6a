/**
 * One side of a WebSocket session: it batches records into frames, applies flow control, and
 * resumes after a reconnect. docs/protocols/websocket.md describes the format.
 *
 * Messages are numbered per session, and kept until the peer has delivered them. Everything else
 * belongs to one connection: the protocols for state and requests recover from losses themselves,
 * and must not see a late copy.
 *
 * The receiver acknowledges after each eighth of the window, and after 8 KiB at most four times a
 * second, because on a slow link the sender's pings wait behind its data. It acknowledges equally
 * often while a slow subscriber takes messages.
 */

import { PeerError } from "../../util/errors.ts";
import { ByteReader } from "../byte-reader.ts";
import { ByteWriter } from "../byte-writer.ts";
import { decodeFields, encodeFields } from "../compact/fields.ts";
import type { Label } from "../message-id.ts";
import { callKinds, isOrderedFrame, isResponderFrame } from "../requests/call-kinds.ts";

export interface SessionMessage {
  readonly topic: string;
  readonly label: Label | undefined;
  /** From `encodeFields`. */
  readonly fields: Uint8Array | undefined;
  readonly payload: Uint8Array;
}

export interface SessionHost {
  /** A record has been written. The host calls `takeFrame`, at once if `isFrameFull`. */
  wrote(): void;
  /** @returns False to pause delivery until `resume` is called. */
  deliver(message: SessionMessage): boolean;
  /** Like `deliver`. Only requests wait for a paused delivery, and only they may pause it. */
  deliverControl(message: Uint8Array, mayPause: boolean): boolean;
  noticeReceived(text: string): void;
  /** The peer has acknowledged bytes, and this many further messages. There may be room again. */
  acknowledged(takenCount: number): void;
  /**
   * Called before each record that makes work. Throws to reject it and the rest of the frame.
   * @param isMessage True for a message or a request.
   */
  admit?(isMessage: boolean): void;
}

const kinds = {
  ack: 1,
  ping: 2,
  topic: 3,
  clearTopics: 4,
  origin: 5,
  message: 6,
  messageWithFields: 7,
  control: 8,
  notice: 9,
  part: 10,
  lastPart: 11,
} as const;

/** The limit for unacknowledged messages, by `costOf`, and for bytes in flight. */
export const windowBytes: number = 1024 * 1024;
/** A frame is sent when it has this size. Its last record may make it longer. */
export const frameBytesFull: number = 64 * 1024;
/** A longer frame is sent in parts, because a browser shows no sign of life until a frame is whole. */
const partBytes = 32 * 1024;
/** What a control message, or a message with its fields, may have beyond the largest payload. */
export const headBytesMax: number = 4 * 1024;
/** The size of each side's table of topics. */
const topicsMax = 4_096;
const noLabel: Label = { originHigh: 0, originLow: 0, sequence: 0, hops: 0 };

/** The state that begins anew with each connection. */
class Connection {
  writer: ByteWriter | undefined;
  readonly sentTopics = new Map<string, number>();
  /** The parts of a frame that have arrived. */
  parts: ByteWriter | undefined;
  readTopics: string[] = [];
  sentOrigin = noLabel;
  readOrigin = noLabel;
  sentBytes = 0;
  ackedBytes = 0;
  readBytes = 0;
  /** Bytes read, and the cost of the messages delivered, since the last acknowledgement. */
  owedBytes = 0;
  owedCost = 0;
}

/** @typeParam M The outgoing messages. */
export class Session<M extends SessionMessage> {
  /** True if replies wait for the paused delivery too. */
  holdsReplies = false;
  readonly #host: SessionHost;
  #connection: Connection | undefined;
  #unacked: M[] = [];
  #unackedCost = 0;
  #ackedCount = 0;
  #receivedCount = 0;
  /** Negative while messages of an earlier session wait in the inbox. */
  #deliveredCount = 0;
  /** What has arrived while delivery is paused. The window bounds it. */
  #inbox: (SessionMessage | Uint8Array)[] = [];
  #inboxCost = 0;
  #isPaused = false;
  /** How many replies wait in the inbox. Later ones must not pass them. */
  #heldReplyCount = 0;
  #messageBytesMax = 0;

  constructor(host: SessionHost) {
    this.#host = host;
  }

  /** Bytes that have arrived since the last acknowledgement. */
  get owedBytes(): number {
    return this.#connection?.owedBytes ?? 0;
  }

  /** Bytes that the peer has read on this connection. */
  get ackedBytes(): number {
    return this.#connection?.ackedBytes ?? 0;
  }

  /** How many messages have arrived. The peer resumes after them. */
  get receivedCount(): number {
    return this.#receivedCount;
  }

  get ackedCount(): number {
    return this.#ackedCount;
  }

  get sentCount(): number {
    return this.#ackedCount + this.#unacked.length;
  }

  get isPaused(): boolean {
    return this.#isPaused;
  }

  /** Bytes received on this connection. */
  get readBytes(): number {
    return this.#connection?.readBytes ?? 0;
  }

  /** Bytes written on this connection that the peer is not known to have read. */
  get bytesInFlight(): number {
    const connection = this.#connection;
    if (connection === undefined) return 0;
    return connection.sentBytes + (connection.writer?.length ?? 0) - connection.ackedBytes;
  }

  /** True if the window has room for `send`. */
  get hasRoom(): boolean {
    const isConnected = this.#connection !== undefined;
    return isConnected && this.#unackedCost < windowBytes && this.bytesInFlight < windowBytes;
  }

  /** True if `takeFrame` would return a frame. */
  get hasFrame(): boolean {
    return this.#connection?.writer !== undefined;
  }

  get isFrameFull(): boolean {
    return (this.#connection?.writer?.length ?? 0) >= frameBytesFull;
  }

  /** Whether the peer can have received this many messages. */
  canResumeAt(peerReceivedCount: number): boolean {
    return peerReceivedCount >= this.#ackedCount && peerReceivedCount <= this.sentCount;
  }

  /**
   * Starts a connection, and repeats the messages that the peer lacks.
   * @param peerReceivedCount Accepted by `canResumeAt`.
   */
  connect(peerReceivedCount: number, messageBytesMax: number): void {
    const connection = new Connection();
    this.#connection = connection;
    this.#messageBytesMax = messageBytesMax;
    // The last acknowledgement may have been lost.
    if (this.#deliveredCount > 0) this.acknowledge();
    for (const message of this.#unacked.slice(peerReceivedCount - this.#ackedCount)) {
      this.#write(connection, message);
    }
  }

  disconnect(): void {
    this.#connection = undefined;
  }

  /**
   * Ends the session. What has arrived is still delivered.
   * @returns The messages that the peer has not acknowledged.
   */
  reset(): M[] {
    const unacked = this.#unacked;
    this.#connection = undefined;
    this.#unacked = [];
    this.#unackedCost = 0;
    this.#ackedCount = 0;
    this.#deliveredCount -= this.#receivedCount;
    this.#receivedCount = 0;
    return unacked;
  }

  /** Removes and returns the messages that wait for delivery. */
  clearInbox(): SessionMessage[] {
    this.#inboxCost = 0;
    this.#heldReplyCount = 0;
    return this.#inbox.splice(0).flatMap((each) => (each instanceof Uint8Array ? [] : each));
  }

  // Sending.

  send(message: M): void {
    this.#unacked.push(message);
    this.#unackedCost += costOf(message);
    if (this.#connection !== undefined) this.#write(this.#connection, message);
  }

  #write(connection: Connection, { topic, label = noLabel, fields, payload }: M): void {
    const writer = this.#writerOf(connection);
    const { sentTopics, sentOrigin } = connection;
    let number = sentTopics.get(topic);
    if (number === undefined) {
      if (sentTopics.size === topicsMax) {
        sentTopics.clear();
        writer.byte(kinds.clearTopics);
      }
      number = sentTopics.size;
      sentTopics.set(topic, number);
      writer.byte(kinds.topic);
      writer.text(topic);
    }
    const { originHigh, originLow, hops } = label;
    const isSameSender = originHigh === sentOrigin.originHigh && originLow === sentOrigin.originLow;
    if (!isSameSender || hops !== sentOrigin.hops) {
      connection.sentOrigin = label;
      writer.byte(kinds.origin);
      writer.varint(originHigh >>> 0);
      writer.varint(originLow >>> 0);
      writer.byte(hops);
    }
    writer.byte(fields === undefined ? kinds.message : kinds.messageWithFields);
    writer.varint(number);
    writer.varint(label.sequence);
    if (fields !== undefined) writer.block(fields);
    writer.block(payload);
    this.#host.wrote();
  }

  /** Sends both parts as one control message. Does nothing without a connection. */
  sendControl(head: Uint8Array, rest?: Uint8Array): void {
    this.#record(kinds.control, (writer) => {
      writer.varint(head.length + (rest?.length ?? 0));
      writer.bytes(head);
      if (rest !== undefined) writer.bytes(rest);
    });
  }

  sendNotice(text: string): void {
    this.#record(kinds.notice, (writer) => writer.text(text));
  }

  /** Asks the peer for an acknowledgement. */
  ping(): void {
    this.#record(kinds.ping, () => {});
  }

  acknowledge(): void {
    this.#record(kinds.ack, (writer, connection) => {
      writer.varint(Math.max(0, this.#deliveredCount));
      writer.varint(connection.readBytes);
      connection.owedBytes = 0;
      connection.owedCost = 0;
    });
  }

  #record(kind: number, write: (writer: ByteWriter, connection: Connection) => void): void {
    const connection = this.#connection;
    if (connection === undefined) return;
    const writer = this.#writerOf(connection);
    writer.byte(kind);
    write(writer, connection);
    this.#host.wrote();
  }

  #writerOf(connection: Connection): ByteWriter {
    connection.writer ??= new ByteWriter(256);
    return connection.writer;
  }

  /** Returns the records written since the last call; undefined if there are none. */
  takeFrame(): Uint8Array | undefined {
    const connection = this.#connection;
    const frame = connection?.writer?.finish();
    if (connection === undefined || frame === undefined) return undefined;
    connection.writer = undefined;
    connection.sentBytes += frame.length;
    return frame;
  }

  // Receiving.

  /**
   * @param frame Not modified afterwards: messages are views into it.
   * @throws {PeerError} if it is malformed, or exceeds a limit. The connection must end then.
   */
  receive(frame: Uint8Array): void {
    const connection = this.#connection;
    if (connection === undefined) return;
    const isPart = frame[0] === kinds.part || frame[0] === kinds.lastPart;
    connection.readBytes += frame.length - Number(isPart);
    connection.owedBytes += frame.length - Number(isPart);
    const reader = new ByteReader(isPart ? this.#join(connection, frame) : frame);
    // A callback may end the connection.
    while (!reader.isAtEnd && connection === this.#connection) this.#read(connection, reader);
    this.#acknowledgeIfOwed();
  }

  /** Returns the whole frame after its last part, and an empty one before. */
  #join(connection: Connection, part: Uint8Array): Uint8Array {
    this.#host.admit?.(false);
    const parts = (connection.parts ??= new ByteWriter(4 * partBytes));
    if (parts.length + part.length > frameBytesFull + this.#messageBytesMax + 2 * headBytesMax)
      throw new PeerError(`a message of more than ${this.#messageBytesMax} bytes`);
    parts.bytes(part.subarray(1));
    if (part[0] === kinds.part) return part.subarray(0, 0);
    connection.parts = undefined;
    return parts.finish();
  }

  #read(connection: Connection, reader: ByteReader): void {
    const kind = reader.byte();
    switch (kind) {
      case kinds.message:
      case kinds.messageWithFields:
        return this.#readMessage(connection, reader, kind === kinds.messageWithFields);
      case kinds.origin: {
        const [originHigh, originLow] = [reader.varint() | 0, reader.varint() | 0];
        connection.readOrigin = { originHigh, originLow, sequence: 0, hops: reader.byte() };
        return;
      }
      case kinds.topic:
        if (connection.readTopics.length === topicsMax) throw new PeerError("too many topics");
        connection.readTopics.push(textWithin(reader, 255));
        return;
      case kinds.clearTopics:
        connection.readTopics = [];
        return;
      case kinds.ack:
        return this.#readAck(connection, reader.varint(), reader.varint());
      case kinds.ping:
        this.#host.admit?.(false);
        return this.acknowledge();
      case kinds.control:
        return this.#acceptControl(reader.block());
      case kinds.notice:
        this.#host.admit?.(false);
        return this.#host.noticeReceived(reader.text());
      default:
        throw new PeerError(`a record of the unknown kind ${kind}`);
    }
  }

  #readMessage(connection: Connection, reader: ByteReader, hasFields: boolean): void {
    this.#host.admit?.(true);
    const topic = connection.readTopics[reader.varint()];
    const sequence = reader.varint();
    const fields = hasFields ? reader.block() : undefined;
    const payload = reader.block();
    if (topic === undefined) throw new PeerError("a message of a topic that was not announced");
    if (payload.length > this.#messageBytesMax || (fields !== undefined && areTooLong(fields))) {
      throw new PeerError(`a message of more than ${this.#messageBytesMax} bytes`);
    }
    const { originHigh, originLow, hops } = connection.readOrigin;
    const hasLabel = (originHigh | originLow) !== 0;
    const label = hasLabel ? { originHigh, originLow, sequence, hops: hops + 1 } : undefined;
    const message = { topic, label, fields, payload };
    if (this.#isPaused && this.#inboxCost > 4 * (windowBytes + this.#messageBytesMax)) {
      throw new PeerError("more messages than the window allows");
    }
    this.#receivedCount += 1;
    if (this.#isPaused) this.#enqueue(message);
    else this.#deliver(message);
  }

  #acceptControl(message: Uint8Array): void {
    this.#host.admit?.(message[0] === callKinds.request);
    const isHeld = this.#isPaused && (this.holdsReplies || this.#heldReplyCount > 0);
    if (isHeld && isResponderFrame(message) && this.#inboxCost < 4 * windowBytes) {
      this.#heldReplyCount += 1;
      this.#enqueue(message);
    } else if (!isOrderedFrame(message)) this.#host.deliverControl(message, false);
    else if (!this.#isPaused) this.#deliver(message);
    // The requester notices a dropped request, and knows that it has not started.
    else if (this.#inboxCost < 2 * windowBytes) this.#enqueue(message);
  }

  /** Stores a copy, because a view would keep its whole frame in memory. */
  #enqueue(item: SessionMessage | Uint8Array): void {
    this.#inboxCost += costOf(item);
    if (item instanceof Uint8Array) this.#inbox.push(item.slice());
    else this.#inbox.push({ ...item, fields: item.fields?.slice(), payload: item.payload.slice() });
  }

  #deliver(item: SessionMessage | Uint8Array): void {
    if (item instanceof Uint8Array) {
      this.#isPaused = !this.#host.deliverControl(item, isOrderedFrame(item));
      return;
    }
    this.#deliveredCount += 1;
    if (this.#connection !== undefined) this.#connection.owedCost += costOf(item);
    this.#isPaused = !this.#host.deliver(item);
  }

  /** Continues a paused delivery. */
  resume(): void {
    this.#isPaused = false;
    const hadBacklog = this.#inbox.length > 0;
    while (!this.#isPaused) {
      const item = this.#inbox.shift();
      if (item === undefined) break;
      this.#inboxCost -= costOf(item);
      if (item instanceof Uint8Array && isResponderFrame(item)) this.#heldReplyCount -= 1;
      this.#deliver(item);
    }
    // A ping may have overtaken the backlog.
    if (hadBacklog && this.#inbox.length === 0) this.acknowledge();
    else this.#acknowledgeIfOwed();
  }

  #acknowledgeIfOwed(): void {
    const { owedBytes = 0, owedCost = 0 } = this.#connection ?? {};
    if (Math.max(owedBytes, owedCost) >= windowBytes / 8) this.acknowledge();
  }

  #readAck(connection: Connection, count: number, byteCount: number): void {
    if (count > this.sentCount || byteCount > connection.sentBytes) {
      throw new PeerError("an acknowledgement of more than was sent");
    }
    if (count <= this.#ackedCount && byteCount <= connection.ackedBytes) return;
    connection.ackedBytes = Math.max(connection.ackedBytes, byteCount);
    const taken = this.#unacked.splice(0, count - this.#ackedCount);
    for (const message of taken) {
      this.#unackedCost -= costOf(message);
      this.#ackedCount += 1;
    }
    this.#host.acknowledged(taken.length);
  }
}

/** Splits a long frame, for a peer that reads parts. */
export function* partsOf(frame: Uint8Array): Generator<Uint8Array> {
  if (frame.length <= partBytes) return void (yield frame);
  for (let at = 0; at < frame.length; at += partBytes) {
    const bytes = frame.subarray(at, at + partBytes);
    const part = new Uint8Array(1 + bytes.length);
    part[0] = at + partBytes < frame.length ? kinds.part : kinds.lastPart;
    part.set(bytes, 1);
    yield part;
  }
}

/** The bytes, plus an estimate of the memory for the objects. */
function costOf(item: SessionMessage | Uint8Array): number {
  if (item instanceof Uint8Array) return 128 + item.length;
  return 128 + item.payload.length + (item.fields?.length ?? 0);
}

function textWithin(reader: ByteReader, lengthMax: number): string {
  const text = reader.text();
  if (text.length > lengthMax) throw new PeerError("a topic that is too long");
  return text;
}

/** A schema is limited only by the frame. @throws {PeerError} if long fields are malformed. */
function areTooLong(fields: Uint8Array): boolean {
  if (fields.length <= headBytesMax) return false;
  return encodeFields({ ...decodeFields(fields), schemaRecord: undefined }).length > headBytesMax;
}
