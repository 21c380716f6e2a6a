/**
 * Assembles a publisher's frames into messages: topic, payload and, from plexo publishers, an id.
 */
import { PeerError } from "../../util/errors.ts";
import { type ImpulseIdFields, noImpulseId, readImpulseId } from "../impulse-id-frame.ts";
import type { Label } from "../message-id.ts";
import { Span } from "../span.ts";

/** Receives the assembled messages. */
export interface TopicMessageSink {
  /**
   * Receives a message. Topic and payload are the unchanged bodies of two frames: either may be
   * empty, and the topic may contain any bytes.
   * @param topic The next call reuses this object.
   * @param payload A view that keeps its whole chunk in memory. Copy what you keep.
   * @param id Undefined if the message has none. The next call reuses this object, so copy what you
   *   keep.
   */
  message(topic: Span, payload: Uint8Array, id: Label | undefined): void;
  /**
   * A message was invalid, and all its frames are dropped, including those still to come. Called once
   * per message.
   */
  malformed(cause: PeerError): void;
}

/**
 * Buffers at most two frames, however many a message has. If a message has too many, the reader
 * drops the buffered frames, and the remaining ones as they arrive. The next message begins after
 * the frame without MORE.
 */
export class TopicMessageReader {
  readonly #sink: TopicMessageSink;
  readonly #takesIds: boolean;
  readonly #id: ImpulseIdFields = noImpulseId();
  readonly #topic = new Span();
  readonly #payload = new Span();
  /** The number of buffered frames: 0, 1 (the topic) or 2 (topic and payload). */
  #frameCount = 0;
  /** True while frames belong to a malformed message. */
  #isSkipping = false;

  /**
   * @param takesIds True for a plexo publisher. From other publishers, a third frame is malformed.
   */
  constructor(sink: TopicMessageSink, takesIds: boolean) {
    this.#sink = sink;
    this.#takesIds = takesIds;
  }

  /**
   * Handles one frame of a message.
   * @param more True if further frames of the message follow.
   */
  frame(body: Span, more: boolean): void {
    if (this.#isSkipping) this.#isSkipping = more;
    else if (this.#frameCount === 0) this.#readTopic(body, more);
    else if (this.#frameCount === 1) this.#readPayload(body, more);
    else this.#readId(body, more);
  }

  /**
   * Fast path: handles a whole message with an id.
   * @returns False, without consuming the frames, if the publisher is not plexo or the frames are
   *   the tail of a longer message.
   */
  triple(topic: Span, payload: Span, id: Span): boolean {
    if (!this.#takesIds || this.#isSkipping || this.#frameCount > 0) return false;
    this.#topic.move(topic.chunk, topic.start, topic.end);
    this.#payload.move(payload.chunk, payload.start, payload.end);
    this.#readId(id, false);
    return true;
  }

  #readTopic(body: Span, more: boolean): void {
    if (more) {
      this.#topic.move(body.chunk, body.start, body.end);
      this.#frameCount = 1;
    } else {
      this.#drop(new PeerError("a message of one frame; it has a topic and a payload"), more);
    }
  }

  #readPayload(body: Span, more: boolean): void {
    if (!more) {
      this.#deliver(body.bytes, undefined);
    } else if (this.#takesIds) {
      this.#payload.move(body.chunk, body.start, body.end);
      this.#frameCount = 2;
    } else {
      this.#drop(new PeerError("a message of over two frames; only plexo peers send ids"), more);
    }
  }

  #readId(body: Span, more: boolean): void {
    const payload = this.#payload.bytes;
    // A payload that arrived in pieces has its own buffer, which may be large. Do not retain it
    // while idle.
    if (this.#payload.chunk !== body.chunk) this.#payload.clear();
    try {
      if (more) throw new PeerError("a message of over three frames; the third is an id, the last");
      readImpulseId(body, this.#id);
    } catch (cause) {
      if (!(cause instanceof PeerError)) throw cause;
      this.#drop(cause, more);
      return;
    }
    this.#deliver(payload, this.#id);
  }

  #deliver(payload: Uint8Array, id: Label | undefined): void {
    this.#frameCount = 0;
    this.#sink.message(this.#topic, payload, id);
  }

  #drop(cause: PeerError, more: boolean): void {
    this.#frameCount = 0;
    this.#isSkipping = more;
    this.#sink.malformed(cause);
  }
}
