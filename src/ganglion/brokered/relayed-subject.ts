/**
 * Listens to a subject on which all programs publish, but receives only what concerns everyone.
 *
 * A current program marks its frames there, and sends copies to those that need them. plexo 0.2 to 0.5
 * do neither. So the listeners form queue groups, whose members relay each unmarked frame to the others.
 * While such frames arrive, all subscribe to the subject itself, and depend on no relay.
 *
 * They leave the subject when no such frame has come for 30 s. If every chosen member is paused, or
 * an MQTT ACL keeps it from reading, the programs meet at the next `follow`, within about 10 s. A
 * bridge, a program with over 100 topics in either role, and one that is denied its group always
 * listen outside the groups, and publish their copies as relays.
 *
 * While programs of plexo 0.5 send or answer requests, each new requester or responder can reach
 * all others, which adds control traffic.
 */
import { background, type ClockTimer, systemClock } from "../../io/clock.ts";
import { leaseMs } from "../../protocol/kept/peer-table.ts";
import { joinBytes } from "../../protocol/zmtp/join-bytes.ts";
import type { ControlListener, ControlMedium } from "./control-medium.ts";
import { relaySubjectOf } from "./control-subjects.ts";

/** A paused member relays nothing, so each frame goes to several. */
const groupCount = 3;
/** How long a subscription overlaps with the one that replaces it. */
const overlapMs = 2_000;
const nameByteCount = 8;

/** Appends the sender's name, with which the frame begins. All releases skip trailing bytes. */
export function markAsCopied(frame: Uint8Array): Uint8Array {
  return joinBytes(frame, frame.subarray(0, nameByteCount));
}

function isCopied(frame: Uint8Array): boolean {
  if (frame.length <= nameByteCount) return false;
  return frame.subarray(-nameByteCount).every((byte, index) => byte === frame[index]);
}

export class RelayedSubject {
  readonly #medium: ControlMedium;
  readonly #subject: string;
  readonly #listener: ControlListener;
  #leaveGroup: (() => void) | undefined;
  #leaveRelays: (() => void) | undefined;
  #leaveSubject: (() => void) | undefined;
  /** Until this time, the listener needs the subject itself. */
  #neededUntilMs: number = Number.NEGATIVE_INFINITY;
  #timer: Pick<ClockTimer, "cancel"> | undefined;
  #isClosed = false;

  /** @param name The name of this program on the broker. */
  constructor(medium: ControlMedium, name: string, subject: string, listener: ControlListener) {
    this.#medium = medium;
    this.#subject = subject;
    this.#listener = listener;
    this.#leaveRelays = this.#subscribeToRelays();
    this.#leaveGroup = medium.subscribe(subject, {
      group: `plexo-relay-${Number.parseInt(name.slice(-4), 16) % groupCount}`,
      receive: (_, frame) => this.#receiveAsMember(frame),
      denied: () => this.receiveAll(),
    });
  }

  /** Subscribes to the subject itself for good, and stops relaying. */
  receiveAll(): void {
    this.#subscribeUntil(Number.POSITIVE_INFINITY);
    // Without groups, both are the same subscription to the broker.
    if (!this.#medium.hasGroups) return;
    this.#leaveGroup?.();
    this.#leaveGroup = undefined;
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#leaveGroup?.();
    this.#leaveRelays?.();
    this.#leaveSubject?.();
  }

  #receiveAsMember(frame: Uint8Array): void {
    if (!this.#medium.hasGroups) return this.#listener.receive(this.#subject, frame);
    if (isCopied(frame)) return;
    // The relay precedes this program's reply, and so the requests that follow from the reply.
    if (this.#medium.isOpen) this.#medium.publish(relaySubjectOf(this.#subject), frame);
    this.#receive(frame);
  }

  #receive(frame: Uint8Array): void {
    if (!isCopied(frame)) this.#subscribeUntil(systemClock.nowMs() + leaseMs);
    this.#listener.receive(this.#subject, frame);
  }

  #subscribeToRelays(): () => void {
    return this.#medium.subscribe(relaySubjectOf(this.#subject), {
      toleratesDuplicates: true,
      receive: (_, frame) => this.#receive(frame),
      denied: () => this.receiveAll(),
    });
  }

  #subscribeUntil(untilMs: number): void {
    if (this.#isClosed) return;
    this.#neededUntilMs = Math.max(this.#neededUntilMs, untilMs);
    this.#leaveSubject ??= this.#medium.subscribe(this.#subject, {
      ...this.#listener,
      receive: (_, frame) => this.#receive(frame),
    });
    this.#timer ??= background.startTimer(overlapMs, () => this.#review());
  }

  /** Takes one step from the relays to the subject, or back. */
  #review(): void {
    this.#timer = undefined;
    if (systemClock.nowMs() < this.#neededUntilMs) {
      this.#leaveRelays?.();
      this.#leaveRelays = undefined;
    } else if (this.#leaveRelays === undefined) {
      this.#leaveRelays = this.#subscribeToRelays();
    } else {
      this.#leaveSubject?.();
      this.#leaveSubject = undefined;
    }
    if (this.#leaveSubject !== undefined && Number.isFinite(this.#neededUntilMs))
      this.#timer = background.startTimer(overlapMs, () => this.#review());
  }
}
