/**
 * Carries plexus control messages in a dedicated multicast group. A node joins that group only if
 * its plexus uses control messages, and announces its membership in its heartbeats.
 */

import type { Talk } from "../../core/talk.ts";
import type { TopicPattern } from "../../core/topic.ts";
import { type ClockTimer, systemClock } from "../../io/clock.ts";
import { fingerprintOf } from "../../io/epgm-crypto.ts";
import type { AddressSpace } from "../../protocol/consensus/address-space.ts";
import { discoveryMs } from "../../protocol/consensus/discovery.ts";
import { controlGroupOffset } from "../../protocol/consensus/messages/channel.ts";
import { ClosedError, PeerError, TransportError } from "../../util/errors.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import { BroadcastFrames, type ReceivedControl } from "../control/broadcast-frames.ts";
import type { EpgmChannel } from "../epgm/channel.ts";
import type { EpgmListener } from "../epgm/listener.ts";
import type { EpgmNode } from "../epgm/node.ts";
import { MulticastCallCarrier, type MulticastCallCarrierParts } from "./call-carrier.ts";
import { closeNoticeGraceMs, peerNameOf } from "./control-plane.ts";
import type { IncidentReporter } from "./incident-reporter.ts";
import type { NodeSockets } from "./node-sockets.ts";
import { PeriodicMessages } from "./periodic-messages.ts";

/** The most that a control message adds to the longest payload. */
const headBytesMax = 256 * 1024;

/** How long heartbeats ask peers to join, unless `call` renews the request. */
const askToJoinMs = 30_000;

/** Time before another attempt to join the group. */
const retryMs = 1_000;

/**
 * The time within which nodes that have just joined announce that in a heartbeat. It is counted in
 * steps, so that a busy event-loop tick, in which nothing was read, counts as only one step.
 */
const settling = { stepCount: 4, stepMs: 25 } as const;

/**
 * The carrier opens without a peer that has not joined this many steps after being asked. The count
 * restarts whenever another peer joins.
 */
const joinStepsMax = 40;

/** After this many steps, such a peer counts as hidden. */
const hiddenSteps = discoveryMs / settling.stepMs;

/** The names of Wi-Fi interfaces on Linux and Windows. */
const wirelessName = /^(?:wl|wi-?fi)/i;

/** The parts of a node that the carrier needs. */
export interface ControlCarrierParts extends Omit<MulticastCallCarrierParts, "frameBytesMax"> {
  readonly space: AddressSpace;
  readonly sockets: NodeSockets;
  readonly reporter: IncidentReporter;
  readonly messageBytesMax: number;
  received(received: ReceivedControl): void;
  /** `peers`, `isOpening` or `isDiscovering` has changed. */
  changed(): void;
}

export class MulticastControlCarrier implements Talk {
  readonly isShared = true;
  readonly isOverheard = true;
  /** Never: the node reads everything that arrives, even if a reactant is slow. */
  readonly isHeld = false;
  readonly calls: MulticastCallCarrier;
  readonly #parts: ControlCarrierParts;
  readonly #frames: BroadcastFrames;
  readonly #periodic = new PeriodicMessages();
  #isWanted = false;
  /** True if this node joins the group as soon as another node asks it to. */
  #isExpected = false;
  #isClosed = false;
  /** Runs while heartbeats ask peers to join. */
  #askTimer: ClockTimer | undefined;
  /** The sockets with which the group is joined, or being joined. */
  #node: EpgmNode | undefined;
  /** Undefined until the group is joined. */
  #channel: EpgmChannel | undefined;
  #timer: ClockTimer | undefined;
  #isSettled = false;
  /** The steps since this node joined the group, asked peers to join, or saw a peer join. */
  #stepCount = 0;
  /** The number of sources when this node last sent a control message. */
  #sourceCount = 0;
  #peers: ReadonlySet<string> = new Set();
  #isOpening = true;
  #isDiscovering = false;
  /** True while a peer that was asked to join may still do so, even one that is not known yet. */
  #awaitsInvited = false;
  /** The `controlPeersVersion` for which `#peers` was computed. */
  #controlPeersVersion = -1;

  constructor(parts: ControlCarrierParts) {
    this.#parts = parts;
    const frameBytesMax = parts.messageBytesMax + headBytesMax / 2;
    this.calls = new MulticastCallCarrier(this, { ...parts, frameBytesMax });
    this.#frames = new BroadcastFrames(peerNameOf(parts.control.instanceId));
  }

  get realm(): string | undefined {
    const { groupKey } = this.#parts.sockets;
    return groupKey && `key ${fingerprintOf(groupKey)}`;
  }

  get name(): string {
    return this.#frames.name;
  }

  get peers(): ReadonlySet<string> {
    return this.#peers;
  }

  get strangers(): string[] {
    return this.#parts.control.unsupportedPeers;
  }

  get isOpening(): boolean {
    return this.#isOpening;
  }

  get isDiscovering(): boolean {
    return this.#isDiscovering;
  }

  get hasOnlyWatchers(): boolean {
    return !this.#parts.control.hasActiveControlPeers;
  }

  get isCalled(): boolean {
    return this.#parts.control.isAskedToJoin;
  }

  get isNew(): boolean {
    return !this.#isClosed && this.#parts.control.isJoining;
  }

  /** Whether the node stays out of the group even if it is asked to join. */
  get declines(): boolean {
    return !this.#isExpected && !this.#isWanted;
  }

  /** Ignores the target: each member receives the control messages of all topics. */
  attend(_target: TopicPattern, wanted: boolean): void {
    if (!wanted || this.#isWanted) return;
    this.#isWanted = true;
    void this.join();
  }

  expect(): void {
    this.#isExpected = true;
    this.#joinIfAsked();
  }

  call(): void {
    if (this.#isClosed) return;
    const wasAsking = this.#isAskingToJoin;
    this.#askTimer?.cancel();
    this.#askTimer = systemClock.startTimer(askToJoinMs, () => this.endCall());
    this.#askTimer.unref();
    if (this.#channel === undefined) return;
    this.#parts.control.setControlMembership(true, true);
    if (!wasAsking) this.#restartSettling();
  }

  /** A closing sender waits for an observer as long as some node asks it to join. */
  endCall(): void {
    this.#askTimer?.cancel();
    this.#askTimer = undefined;
    if (this.#channel !== undefined) this.#parts.control.setControlMembership(true, false);
  }

  #joinIfAsked(): void {
    if (this.#isExpected && !this.#isWanted && this.#parts.control.isAskedToJoin)
      this.attend(">", true);
  }

  get #isAskingToJoin(): boolean {
    return this.#askTimer !== undefined;
  }

  say(topic: string, message: Uint8Array, peer: string | undefined): Wait {
    const channel = this.#channel;
    if (channel === undefined) return undefined;
    if (channel.sourceCount !== this.#sourceCount) {
      this.#sourceCount = channel.sourceCount;
      channel.introduce();
    }
    const frames = [this.#frames.frame(message, peer)];
    const isPeriodic =
      peer === undefined && this.#periodic.isPeriodic(topic, message, systemClock.nowMs());
    if (isPeriodic && this.#parts.control.allPeersProbe && channel.sendPeriodic(frames)) {
      this.#parts.control.alignHeartbeat();
      return undefined;
    }
    if (channel.hasRoom) return channel.offer(frames);
    // The message is dropped only if the channel closes.
    return channel.send(frames).catch(() => {});
  }

  /**
   * Joins the group if it is wanted and the sockets are open. A repeated call switches to new
   * sockets.
   */
  async join(): Promise<void> {
    const { control, reporter, sockets } = this.#parts;
    const { node } = sockets;
    if (!this.#isWanted || this.#isClosed) return;
    if (node === undefined || node === this.#node) return;
    this.#node = node;
    this.#channel = undefined;
    try {
      const channel = await this.#open(node);
      // The carrier was closed, or has rejoined, meanwhile.
      if (node !== this.#node) return await channel.close({ lingerMs: 0, graceMs: 0 });
      this.#channel = channel;
    } catch (cause) {
      if (node !== this.#node || cause instanceof ClosedError) return;
      if (!(cause instanceof TransportError)) throw cause;
      reporter.failed(cause);
      this.#node = undefined;
      this.#wait(retryMs, () => void this.join());
      return;
    }
    control.setControlMembership(true, this.#isAskingToJoin);
    if (this.#isSettled) this.refresh();
    else this.#restartSettling();
  }

  /** Restarts the wait for peers that may be about to join. */
  #restartSettling(): void {
    this.#isSettled = false;
    this.#stepCount = 0;
    this.refresh();
    this.#wait(settling.stepMs, () => this.#settle());
  }

  #settle(): void {
    const { control } = this.#parts;
    // Until this node has discovered the other nodes, it cannot know which are missing.
    this.#stepCount = control.isJoining ? 0 : this.#stepCount + 1;
    const mayJoin = this.#isAskingToJoin && control.hasAbsentControlPeers;
    this.#isSettled ||= this.#stepCount >= (mayJoin ? joinStepsMax : settling.stepCount);
    const mayBeLate = control.isDiscovering || (mayJoin && this.#stepCount < hiddenSteps);
    this.#awaitsInvited = mayBeLate && this.#isAskingToJoin && !this.#isLoopback;
    if (!this.#isSettled || this.#awaitsInvited) this.#wait(settling.stepMs, () => this.#settle());
    if (this.#isSettled) this.refresh();
  }

  /** Loopback neither delays nor loses packets, so all running nodes reply promptly. */
  get #isLoopback(): boolean {
    return this.#node?.interface.internal === true;
  }

  /** Updates `peers`, `isOpening` and `isDiscovering` after a change among the nodes. */
  refresh(): void {
    const { control } = this.#parts;
    this.#joinIfAsked();
    if (this.#channel === undefined) return;
    control.setControlMembership(true, this.#isAskingToJoin);
    this.#channel.setForeign(control.hasPyplexoPeers);
    const { controlPeersVersion } = control;
    const isDiscovering = !this.#isLoopback && (control.isDiscovering || this.#awaitsInvited);
    // Late replies are the rule on Wi-Fi, so waiting for them is worth the time.
    const isSlow = isDiscovering && wirelessName.test(this.#node?.interface.name ?? "");
    const isOpening = control.isJoining || !this.#isSettled || isSlow;
    const isSame = isOpening === this.#isOpening && isDiscovering === this.#isDiscovering;
    if (isSame && controlPeersVersion === this.#controlPeersVersion) return;
    this.#isOpening = isOpening;
    this.#isDiscovering = isDiscovering;
    if (controlPeersVersion !== this.#controlPeersVersion) this.#stepCount = 0;
    this.#controlPeersVersion = controlPeersVersion;
    this.#peers = new Set(control.controlPeers.map(peerNameOf));
    this.#parts.changed();
  }

  /** Sends the queued control messages, and leaves the group. */
  async close(lingerMs: number): Promise<void> {
    const channel = this.#channel;
    this.#isClosed = true;
    this.#node = undefined;
    this.#channel = undefined;
    this.#timer?.cancel();
    this.#askTimer?.cancel();
    // Withdraw the membership, so that no new node waits for a reply.
    this.#parts.control.setControlMembership(false, false);
    const graceMs = this.#peers.size > 0 ? closeNoticeGraceMs : 0;
    await channel?.close({ lingerMs, graceMs });
  }

  #wait(delayMs: number, then: () => void): void {
    this.#timer?.cancel();
    this.#timer = systemClock.startTimer(delayMs, then);
    // The sockets decide whether the process stays alive.
    this.#timer.unref();
  }

  async #open(node: EpgmNode): Promise<EpgmChannel> {
    const { space, reporter, messageBytesMax } = this.#parts;
    const listener: EpgmListener = {
      message: (frames) => this.#receive(frames),
      refused: (reason) => reporter.refused(reason),
      failed: (cause) => reporter.failed(cause),
    };
    const channel = await node.join(space.textAt(controlGroupOffset), listener, {
      messageBytesMax: messageBytesMax + headBytesMax,
    });
    channel.expectPeriodic();
    try {
      await channel.openSource();
    } catch (cause) {
      await channel.close();
      throw cause;
    }
    return channel;
  }

  #receive([frame, ...others]: readonly Uint8Array[]): void {
    let received: ReceivedControl | undefined;
    try {
      if (frame === undefined || others.length > 0) {
        throw new PeerError(`a control message of ${others.length + 1} frames instead of one`);
      }
      received = this.#frames.read(frame);
    } catch (cause) {
      if (!(cause instanceof PeerError)) throw cause;
      this.#parts.reporter.misplaced(cause);
      return;
    }
    if (received !== undefined) this.#parts.received(received);
  }
}
