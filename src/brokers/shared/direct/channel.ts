/** Sends and receives the messages of direct requests, on control subjects of their own. */

import { BroadcastFrames } from "../../../ganglion/control/broadcast-frames.ts";
import { PeerError } from "../../../util/errors.ts";
import type { ControlMedium } from "../control-medium.ts";
import {
  type DirectMessage,
  decodeDirectMessage,
  directSubjectOf,
  encodeDirectMessage,
  topicOfDirectSubject,
} from "./messages.ts";

/** The recipient in every frame. No peer has this name, so bridges ignore the frames. */
const recipient = new BroadcastFrames("ffffffffffffffff");

export class DirectChannel {
  /** The name of this peer. */
  readonly name: string;
  readonly #medium: ControlMedium;
  readonly #frames: BroadcastFrames;
  readonly #malformed: (topic: string, cause: PeerError) => void;
  /** The topics for which the broker has denied a direct subject on this connection. */
  readonly #deniedTopics = new Set<string>();

  constructor(
    name: string,
    medium: ControlMedium,
    malformed: (topic: string, cause: PeerError) => void,
  ) {
    this.name = name;
    this.#medium = medium;
    this.#frames = new BroadcastFrames(name);
    this.#malformed = malformed;
  }

  isUsable(topic: string): boolean {
    return this.#medium.isOpen && !this.#deniedTopics.has(topic);
  }

  /** @returns False if the message is too long, or the channel is not usable. */
  send(topic: string, to: string, message: DirectMessage): boolean {
    if (!this.isUsable(topic)) return false;
    const frame = this.#frames.frame(encodeDirectMessage(message), recipient.name);
    if (frame.length > this.#medium.messageBytesMax) return false;
    this.#medium.publish(directSubjectOf(topic, to), frame);
    return true;
  }

  /** @returns A function that unsubscribes. */
  subscribe(
    topic: string,
    to: string,
    receive: (message: DirectMessage, from: string) => void,
  ): () => void {
    return this.#medium.subscribe(directSubjectOf(topic, to), {
      receive: (_, bytes) => {
        try {
          const frame = recipient.read(bytes);
          if (frame === undefined || frame.from === this.name) return;
          const message = decodeDirectMessage(frame.message);
          if (message !== undefined) receive(message, frame.from);
        } catch (cause) {
          if (!(cause instanceof PeerError)) throw cause;
          this.#malformed(topic, cause);
        }
      },
      denied: () => void this.#deniedTopics.add(topic),
    });
  }

  /**
   * Records a denied publish. It is no incident, because requests then use their topic.
   * @returns False if the subject is not a direct one.
   */
  denied(subject: string): boolean {
    const topic = topicOfDirectSubject(subject);
    if (topic !== undefined) this.#deniedTopics.add(topic);
    return topic !== undefined;
  }

  /** The next connection may permit more. */
  disconnected(): void {
    this.#deniedTopics.clear();
  }
}
