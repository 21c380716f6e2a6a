/** Following: what a plexus knows of the senders of a topic that it follows. */
import { LateAnswers } from "./late-answers.ts";
import type { Line } from "./line.ts";
import type { Beat, Here, KeptValue, PlexusId, Told } from "./message.ts";
import { RollCall, type RollCallResult } from "./roll-call.ts";
import { SequenceRun } from "./sequence-run.ts";
import { withdrawalsMax } from "./shelf.ts";
import type { PutResult, View } from "./view.ts";

/** How often senders announce that they are alive, if few topics are followed. */
export const beatMsMin = 1_000;
/** No sender has a reason to be silent for longer, whatever it announces. */
const beatMsMax = 90_000;
/** A sender that has missed this many beats may be gone. */
const beatsMissedMax = 3.5;
/** How long a sender may be silent if it has not announced its interval. */
export const silenceMsMax: number = beatsMissedMax * beatMsMin;
/**
 * Beyond this many senders, some that are gone are forgotten, with their values. If none are gone,
 * no new ones are accepted.
 */
export const sendersMax = 16_384;
/** A sender whose connection has ended may be gone after this many beats. */
const lostBeats = 1.5;
/** How long messages of a sender that is gone may still be under way. */
const rememberedMs = 300_000;
/** Messages that waited while nothing was read are read within this time. */
const readingMs = 100;
/** A sender that hears of a new follower sends all values unasked. It has this long to begin. */
const headStartMs = 500;

/** The id of a message, as far as it matters here. */
export interface MessageId {
  readonly sender: PlexusId;
  readonly sequence: number;
}

/** What following needs from its plexus. */
export interface FollowingOwner {
  /** Also a sender, if it keeps values itself. */
  readonly id: PlexusId;
  readonly lines: readonly Line[];
  ask(sender: PlexusId, since: number): void;
  /** A kept value has arrived, to be given to `put`. */
  took(sender: PlexusId, value: KeptValue): void;
  /** True while messages of the sender may wait unread here. */
  isHeld(sender: PlexusId): boolean;
  /** The roll call is over. */
  ready(result: Extract<RollCallResult, { isOver: true }>): void;
}

class Sender {
  run = new SequenceRun();
  /**
   * A message up to this number is late, and no news: its value may have been withdrawn since. If
   * it still holds, it comes in a `Told`.
   */
  lateUpTo = -1;
  readonly lateAnswers = new LateAnswers();
  /** The number up to which its values have to arrive; infinite until that is known. */
  toldUpTo: number = Number.POSITIVE_INFINITY;
  isStale = false;
  /**
   * True if it is heard again after a silence. Its values stay stale until it is known that they
   * have not changed since.
   */
  isBack = false;
  /** True once it has sent a beat, so that it can be asked. */
  beats = false;
  /** True once it has closed. What still arrives from it is stale at once. */
  isGone = false;
  /** When it counts as silent. */
  silentAtMs: number = Number.POSITIVE_INFINITY;
  /** True once that time has passed, while messages that wait here are being read. */
  isLate = false;
  /** The longest time between its beats; the usual one, until it announces its own. */
  intervalMs: number = beatMsMin;
  /** Its last change, according to its last beat. */
  latestBefore = -1;
  /** Messages that were withdrawn before they arrived, each with the number of that change. */
  withdrawn: Map<number, number> | undefined;
  /** When it was last asked, or last sent what was missing. */
  askedAtMs: number = Number.NEGATIVE_INFINITY;

  /** True once all values that it kept have arrived. */
  get isTold(): boolean {
    return this.run.upTo >= this.toldUpTo;
  }
}

export class Following<T> {
  readonly view: View<T>;
  readonly #owner: FollowingOwner;
  readonly #senders = new Map<PlexusId, Sender>();
  readonly #startedMs: number;
  #rollCall: RollCall | undefined;
  /** When to look for senders that have fallen silent, or are to be forgotten. */
  #lookAtMs: number;

  constructor(view: View<T>, owner: FollowingOwner, nowMs: number) {
    this.view = view;
    this.#owner = owner;
    this.#startedMs = nowMs;
    this.#lookAtMs = nowMs + rememberedMs;
    this.#rollCall = new RollCall(nowMs);
    this.#senderOf(owner.id);
  }

  /** True until everybody has been heard, or given up. */
  get isNew(): boolean {
    return this.#rollCall !== undefined;
  }

  /** Takes a value from a `Told`, or from a message that has just arrived. */
  put(key: string, value: T, id: MessageId | undefined): PutResult {
    if (id === undefined) {
      return this.view.put({ key, value, sender: undefined, sequence: undefined, isStale: false });
    }
    const sender = this.#senders.get(id.sender);
    if (sender === undefined) return "full";
    const { sequence } = id;
    const arrival = { key, value, sender: id.sender, sequence, isStale: sender.isStale };
    const result = this.view.put(arrival);
    const withdrawal = sender.withdrawn?.get(sequence);
    if (withdrawal !== undefined) this.#withdraw(id.sender, sender, sequence, withdrawal);
    return result;
  }

  /** @param change The number of the withdrawal. */
  #withdraw(id: PlexusId, sender: Sender, sequence: number, change: number): void {
    if (this.view.withdraw(id, sequence)) {
      sender.run.add(change);
      sender.withdrawn?.delete(sequence);
      return;
    }
    // The message may take a longer way. If it never arrives, a gap stays, and the sender will be
    // asked what it still keeps.
    sender.withdrawn ??= new Map();
    if (sender.withdrawn.size < withdrawalsMax) sender.withdrawn.set(sequence, change);
  }

  /**
   * Takes note of an ordinary message.
   * @returns True if it is news, to be given to `put`.
   */
  heardMessage({ sender: id, sequence }: MessageId, nowMs: number): boolean {
    const sender = this.#senderOf(id);
    // `put` will return "full".
    if (sender === undefined) return true;
    if (!sender.isGone) this.#heard(id, sender, nowMs);
    const isNews = sequence > sender.lateUpTo && sender.run.add(sequence);
    if (this.#rollCall?.reached(id, sender.run.upTo) === true) this.#look(nowMs);
    return isNews;
  }

  here(message: Here, nowMs: number): void {
    const upTo = this.#senders.get(message.from)?.run.upTo ?? -1;
    this.#rollCall?.here(message, upTo, nowMs);
    this.#look(nowMs);
  }

  beat({ from, latest, intervalMs, withdrawn }: Beat, nowMs: number): void {
    const sender = this.#senderOf(from);
    if (sender === undefined) return;
    if (intervalMs === 0) {
      sender.isGone = true;
      sender.silentAtMs = nowMs;
      this.#silence(from, sender);
      return;
    }
    sender.intervalMs = Math.min(intervalMs, beatMsMax);
    sender.beats = true;
    this.#heard(from, sender, nowMs);
    this.#lookForRobbed(from, sender);
    if (withdrawn !== undefined) this.#withdraw(from, sender, withdrawn, latest);
    if (sender.run.upTo >= latest) sender.withdrawn = undefined;
    this.view.settled(from, sender.run.upTo);
    sender.lateAnswers.reached(sender.run.upTo);
    // All its messages were heard, from the first one on.
    if (!sender.isTold && latest >= 0 && sender.run.upTo >= latest) {
      sender.toldUpTo = latest;
    }
    if (this.#rollCall?.reached(from, sender.run.upTo) === true) this.#look(nowMs);
    if (sender.isTold && sender.run.upTo >= latest) this.#confirm(from, sender);
    this.#askIfNeeded(from, sender, latest, nowMs);
    sender.latestBefore = latest;
  }

  told(message: Told, nowMs: number): void {
    const sender = this.#senderOf(message.from);
    // News may have overtaken it, or it has waited in a bridge that stood still.
    const admitted = sender?.lateAnswers.admit(message);
    if (sender === undefined || admitted === undefined) return;
    const { from, values, after, upTo, latest, isLast, alive } = admitted;
    if (!sender.isGone) this.#heard(from, sender, nowMs);
    const wasTold = sender.isTold;
    const knownUpTo = sender.run.upTo;
    // Values that earlier messages cover may have been withdrawn since.
    const news = values.filter(({ sequence }) => sequence > knownUpTo);
    for (const value of news) this.#owner.took(from, value);
    sender.run.reach(after, upTo);
    sender.lateAnswers.reached(sender.run.upTo);
    sender.lateUpTo = Math.max(sender.lateUpTo, latest);
    if (isLast) sender.toldUpTo = Math.min(sender.toldUpTo, upTo);
    // There may be more to come. But news beyond a gap may never end, and must not delay the question.
    if (sender.run.upTo > knownUpTo) sender.askedAtMs = nowMs;
    if (alive !== undefined) this.view.prune(from, alive, latest);
    if (sender.isTold && !sender.isGone) this.#confirm(from, sender);
    this.#rollCall?.told(from, { upTo: sender.run.upTo, wasTold }, nowMs);
    this.#look(nowMs);
  }

  /** New neighbours are about to be asked. */
  peersCame(nowMs: number): void {
    this.#rollCall?.asked(nowMs);
  }

  /** Neighbours have left. */
  peersWent(): void {
    this.#rollCall?.lineWent();
  }

  /** Neighbours have joined or left. */
  peersChanged(nowMs: number): void {
    this.#look(nowMs);
  }

  /** The connection to a sender is gone. If it is alive, it is soon heard through another. */
  lostWay(id: PlexusId, nowMs: number): void {
    const sender = this.#senders.get(id);
    if (sender === undefined) return;
    sender.silentAtMs = Math.min(sender.silentAtMs, nowMs + lostBeats * sender.intervalMs);
    this.#lookAtMs = Math.min(this.#lookAtMs, sender.silentAtMs);
  }

  /** @returns When to call again. */
  wake(nowMs: number): number {
    const nextMs = this.#look(nowMs);
    // This is called for every message, and there may be many senders.
    if (nowMs >= this.#lookAtMs) this.#lookAtMs = this.#lookForSilent(nowMs);
    return Math.min(nextMs, this.#lookAtMs);
  }

  /** @returns When to look again. */
  #lookForSilent(nowMs: number): number {
    let nextMs = nowMs + rememberedMs;
    for (const [id, sender] of this.#senders) {
      if (sender.isStale) {
        const isForgotten = nowMs >= sender.silentAtMs + rememberedMs && !this.view.hasValuesOf(id);
        if (isForgotten) this.#forget(id);
        continue;
      }
      if (nowMs >= sender.silentAtMs) {
        // Its messages may still wait to be read, even if reading has just resumed.
        if (this.#owner.isHeld(id)) {
          sender.isLate = false;
          sender.silentAtMs = nowMs + sender.intervalMs;
        } else if (sender.isLate) this.#silence(id, sender);
        else {
          sender.isLate = true;
          sender.silentAtMs = nowMs + readingMs;
        }
      }
      if (!sender.isStale) nextMs = Math.min(nextMs, sender.silentAtMs);
    }
    return nextMs;
  }

  /** Undefined for a new one if there are too many. */
  #senderOf(id: PlexusId): Sender | undefined {
    const known = this.#senders.get(id);
    if (known !== undefined || !this.#makeRoom()) return known;
    const sender = new Sender();
    this.#senders.set(id, sender);
    return sender;
  }

  #makeRoom(): boolean {
    if (this.#senders.size < sendersMax) return true;
    // Many at once, because all have to be checked.
    const gone = [...this.#senders].filter(([, { isStale }]) => isStale).slice(0, sendersMax / 16);
    for (const [id] of gone) this.#forget(id);
    return gone.length > 0;
  }

  /** If it comes back after all, it is asked for everything. */
  #forget(id: PlexusId): void {
    this.#senders.delete(id);
    this.view.forget(id);
  }

  /** It is alive, and will be heard again. */
  #heard(id: PlexusId, sender: Sender, nowMs: number): void {
    if (id !== this.#owner.id) {
      sender.silentAtMs = nowMs + beatsMissedMax * sender.intervalMs;
      sender.isLate = false;
      this.#lookAtMs = Math.min(this.#lookAtMs, sender.silentAtMs);
    }
    if (!sender.isStale) return;
    sender.isStale = false;
    sender.isBack = true;
    // Programs with plexo 0.1 cannot be asked.
    if (!sender.beats) this.#confirm(id, sender);
  }

  /**
   * Values that gave way to those of others are still kept by their sender, so it is to be asked
   * for everything.
   */
  #lookForRobbed(id: PlexusId, sender: Sender): void {
    if (!this.view.wasRobbed(id)) return;
    sender.toldUpTo = Number.POSITIVE_INFINITY;
    sender.lateUpTo = Math.max(sender.lateUpTo, sender.run.upTo);
    sender.lateAnswers.refuse(sender.latestBefore);
    sender.run = new SequenceRun();
  }

  /** The values of the sender still hold. */
  #confirm(id: PlexusId, sender: Sender): void {
    if (!sender.isBack) return;
    sender.isBack = false;
    this.view.setStale(id, false);
  }

  #silence(id: PlexusId, sender: Sender): void {
    sender.isStale = true;
    sender.isBack = false;
    sender.lateAnswers.refuse();
    this.view.setStale(id, true);
  }

  /** Asks for what was missing at the previous beat already. Later changes may be under way. */
  #askIfNeeded(id: PlexusId, sender: Sender, latest: number, nowMs: number): void {
    const isMissing = sender.isTold
      ? sender.run.upTo < (sender.isBack ? latest : Math.min(latest, sender.latestBefore))
      : latest >= 0 && nowMs >= this.#startedMs + headStartMs;
    if (!isMissing || nowMs < sender.askedAtMs + sender.intervalMs) return;
    sender.askedAtMs = nowMs;
    this.#owner.ask(id, sender.run.upTo);
  }

  /** @returns When to look again whether all have been heard. */
  #look(nowMs: number): number {
    if (this.#rollCall === undefined) return Number.POSITIVE_INFINITY;
    const result = this.#rollCall.result(() => this.#owner.lines, nowMs);
    if (!result.isOver) return result.nextMs;
    this.#rollCall = undefined;
    this.#owner.ready(result);
    return Number.POSITIVE_INFINITY;
  }
}
