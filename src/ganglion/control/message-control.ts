/**
 * Carries control messages for a transport that delivers whole messages to all peers, such as
 * `CustomGanglion`. They travel as ordinary messages of one reserved topic, so a peer without
 * support for them sees only messages that have no subscriber.
 */

import { Impulse } from "../../core/impulse.ts";
import { Origin } from "../../core/impulse-id.ts";
import type { DropReason } from "../../core/incident.ts";
import type { SynapseOwner } from "../../core/synapse.ts";
import type { Talk } from "../../core/talk.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import { EnvelopeSynapse } from "../wire/envelope-synapse.ts";
import { Outbox } from "../wire/outbox.ts";
import { BroadcastFrames, type ReceivedControl } from "./broadcast-frames.ts";
import { MessageCalls, type MessageCallsParts } from "./message-calls.ts";

export const controlTopic = "$plexo.talk";

/** How many control messages may be queued while `send` is busy. */
const queue = { limit: 100, policy: "block" } as const;
const queueBytesMax = 256 * 1024;

class ControlSynapse extends EnvelopeSynapse {
  /** Reports only what the medium refuses. Peers recover from other drops by asking again. */
  override dropped(reason: DropReason, count?: number, cause?: unknown): void {
    if (reason === "unsendable") super.dropped(reason, count, cause);
  }
}

export class MessageControl implements Talk {
  readonly peers = undefined;
  readonly isOpening = false;
  readonly isShared = true;
  readonly isOverheard = true;
  /** A separate queue, so that control messages take no room from ordinary messages. */
  readonly outbox: Outbox<EnvelopeSynapse>;
  readonly calls: MessageCalls;
  readonly #frames = new BroadcastFrames(new Origin().text);
  /**
   * Gives control messages ids, so that bridges that treat them as ordinary messages drop
   * duplicates.
   */
  readonly #origin = new Origin();
  readonly #synapse: ControlSynapse;
  #pauseCount = 0;

  constructor(owner: SynapseOwner, parts: Omit<MessageCallsParts, "control" | "name" | "wrap">) {
    this.#synapse = new ControlSynapse(controlTopic, undefined, owner);
    this.outbox = new Outbox("talk", queue, queueBytesMax);
    this.outbox.connect(parts.carrier);
    this.calls = new MessageCalls({
      ...parts,
      control: this.outbox,
      name: this.name,
      wrap: (frame, peer) => [this.#synapse, this.#impulseOf(frame, peer)],
    });
  }

  get name(): string {
    return this.#frames.name;
  }

  get isHeld(): boolean {
    return this.#pauseCount > 0;
  }

  /** Nothing to do: all control messages arrive anyway. */
  attend(): void {}

  say(_topic: string, message: Uint8Array, peer: string | undefined): Wait {
    const impulse = this.#impulseOf(message, peer);
    return this.outbox.offer(this.#synapse, impulse, undefined)?.catch(() => {});
  }

  #impulseOf(message: Uint8Array, peer: string | undefined): Impulse {
    const label = this.#origin.label(this.#synapse.sequence++);
    return Impulse.ofBytes(controlTopic, this.#frames.frame(message, peer), undefined, label);
  }

  /**
   * Returns undefined for own frames and those for other peers. @throws {PeerError} if malformed.
   */
  read(frame: Uint8Array): ReceivedControl | undefined {
    return this.#frames.read(frame);
  }

  /** Marks reading as paused until a slow reactant has room. @param wait Must not reject. */
  async pauseUntil(wait: Promise<void>): Promise<void> {
    this.#pauseCount += 1;
    await wait;
    this.#pauseCount -= 1;
  }
}
