/** Assembles the frames of a non-plexo publisher into messages: a topic and a payload. */
import { PeerError } from "../../util/errors.ts";
import { Span } from "../span.ts";

/** Receives the assembled messages. */
export interface TopicMessageSink {
  /**
   * Receives a message. Topic and payload are the unchanged bodies of two frames: either may be
   * empty, and the topic may contain any bytes.
   * @param topic The next call reuses this object.
   * @param payload A view that keeps its whole chunk in memory. Copy what you keep.
   */
  message(topic: Span, payload: Uint8Array): void;
  /**
   * A message was invalid, and all its frames are dropped, including those still to come. Called once
   * per message.
   */
  malformed(cause: PeerError): void;
}

/**
 * Buffers only the topic, however many frames a message has. If a message has too many, the reader
 * drops them as they arrive. The next message begins after the frame without MORE.
 */
export class TopicMessageReader {
  readonly #sink: TopicMessageSink;
  readonly #topic = new Span();
  #expected: "topic" | "payload" | "surplus" = "topic";

  constructor(sink: TopicMessageSink) {
    this.#sink = sink;
  }

  /**
   * Handles one frame of a message.
   * @param more True if further frames of the message follow.
   */
  frame(body: Span, more: boolean): void {
    if (this.#expected === "topic") this.#readTopic(body, more);
    else if (this.#expected === "payload") this.#readPayload(body, more);
    else if (!more) this.#expected = "topic";
  }

  #readTopic(body: Span, more: boolean): void {
    if (more) {
      this.#topic.move(body.chunk, body.start, body.end);
      this.#expected = "payload";
    } else {
      this.#sink.malformed(new PeerError("a message of one frame; it has a topic and a payload"));
    }
  }

  #readPayload(body: Span, more: boolean): void {
    if (more) {
      this.#expected = "surplus";
      this.#sink.malformed(
        new PeerError("a message of over two frames; it has a topic and a payload"),
      );
    } else {
      this.#expected = "topic";
      this.#sink.message(this.#topic, body.bytes);
    }
  }
}
