/**
 * Responds to the ballots of pyplexo nodes, so that they all get the same address without delay.
 *
 * A pyplexo proposer waits for as many promises as it knows nodes, and then for half as many
 * approvals, 5 s each. But other pyplexo nodes send their promises on a channel where the proposer
 * does not receive them, and approve only the latest proposer. The proposer counts duplicates, so
 * one plexo node responds on behalf of all nodes. Each promise names an address, if necessary the
 * one that plexo would choose. Otherwise concurrent proposers could choose different addresses,
 * which they would keep forever.
 *
 * The voter with the lowest id responds, at most 32 times per 5 ms. The second and third voters
 * take over after 10 and 20 ms.
 * - Once the other pyplexo nodes have promised, or after 100 ms, the voter sends one promise per
 *   node, including itself and the proposer. It responds up to six times, after 40 ms and doubling,
 *   until the proposal arrives.
 * - It then sends a majority of approvals, and one more after 40, 120 and 280 ms, because the
 *   proposer misses early ones.
 */
import type { Acceptor } from "../acceptor.ts";
import { type Ballot, compareBallots, noBallot } from "../ballot.ts";
import type { Membership } from "../membership.ts";
import type { Approval, Preparation, PromiseMessage, Proposal } from "../messages/message.ts";
import type { RecordTable } from "../record-table.ts";
import type { PyplexoAddresses } from "./pyplexo-addresses.ts";

/** How long pyplexo nodes have to report an address that they hold, before another one is proposed. */
export const pyplexoHintMs = 100;

/**
 * The voter with the lowest id responds. If it does not, the next two take over, one after the
 * other.
 */
const responders = { count: 3, staggerMs: 10 } as const;

/**
 * A response is repeated after `firstMs`, and the delay then doubles. The proposer may count more
 * nodes than this node does. It also starts listening only after it has sent its request, so the
 * first responses may arrive too early.
 */
const repeat = { firstMs: 40, promises: 6, approvals: 4 } as const;

/** How many messages are sent at a time, with a pause between. */
const burst = { messages: 32, pauseMs: 5 } as const;

/** The maximum number of tracked rounds. Further proposers retry after 5 s. */
const roundsMax = 256;

/** One ballot of a pyplexo node. */
interface Round {
  readonly typeName: string;
  readonly ballot: Ballot;
  /** The proposed address; undefined while the proposer waits for promises. */
  readonly proposed: number | undefined;
  readonly hintsUntilMs: number;
  /** How many other pyplexo nodes have promised, each with the address that it holds, if any. */
  promiseCount: number;
  /** The address offered to the proposer, if no node held one. */
  offered: number | undefined;
  dueMs: number;
  /** How many copies of the current response are still to be sent. */
  leftCount: number;
  sendCount: number;
}

export interface PyplexoRoundsOptions {
  readonly instanceId: bigint;
  readonly membership: Membership;
  readonly table: RecordTable;
  readonly acceptor: Acceptor;
  readonly held: PyplexoAddresses;
  /** Chooses a free address for the type; undefined if there is none. */
  readonly choose: (typeName: string) => number | undefined;
  /** Sends a reply, unless the rate limit is reached. */
  readonly reply: (message: PromiseMessage | Approval, nowMs: number) => void;
}

export class PyplexoRounds {
  readonly #options: PyplexoRoundsOptions;
  /** The rounds by proposer and type. */
  readonly #rounds = new Map<string, Round>();
  #pausedUntilMs = Number.NEGATIVE_INFINITY;

  constructor(options: PyplexoRoundsOptions) {
    this.#options = options;
  }

  get deadlineMs(): number {
    // A node that does not vote yet responds later.
    if (!this.#options.membership.isVoter) return Number.POSITIVE_INFINITY;
    let deadlineMs = Number.POSITIVE_INFINITY;
    for (const { dueMs } of this.#rounds.values()) deadlineMs = Math.min(deadlineMs, dueMs);
    return Math.max(this.#pausedUntilMs, deadlineMs);
  }

  /** The addresses that other types are about to get. */
  *offeredExcept(typeName: string): Generator<number> {
    for (const round of this.#rounds.values()) {
      if (round.typeName !== typeName && round.offered !== undefined) yield round.offered;
    }
  }

  /** Handles the preparation of a pyplexo node. */
  handlePreparation({ typeName, ballot }: Preparation, nowMs: number): void {
    // A proposer that retries has already waited for hints.
    const before = this.#rounds.get(keyOf(typeName, ballot));
    const hintsUntilMs = before?.hintsUntilMs ?? nowMs + pyplexoHintMs;
    this.#track({ typeName, ballot, proposed: undefined, hintsUntilMs }, nowMs);
  }

  /** Handles the proposal of a pyplexo node. */
  handleProposal({ typeName, ballot, address }: Proposal, nowMs: number): void {
    this.#track({ typeName, ballot, proposed: address, hintsUntilMs: nowMs }, nowMs);
  }

  /** Handles the promise of another pyplexo node, which the proposer itself does not receive. */
  handlePromise({ typeName, ballot }: PromiseMessage, nowMs: number): void {
    const round = this.#find(typeName, ballot);
    if (round === undefined) return;
    round.promiseCount += 1;
    if (round.sendCount === 0) round.dueMs = Math.min(round.dueMs, this.#dueMs(round, nowMs));
  }

  /**
   * Cancels this node's response, because another plexo node has responded. Ignores this node's own
   * responses, which may loop back.
   */
  handleOtherResponse({ kind, typeName, ballot }: PromiseMessage | Approval): void {
    const round = this.#find(typeName, ballot);
    // Promises may still arrive after the proposal.
    const isSamePhase = (kind === "approval") === (round?.proposed !== undefined);
    if (isSamePhase && round?.leftCount === 0 && round.sendCount === 0) this.#end(round);
  }

  wake(nowMs: number): void {
    if (this.deadlineMs > nowMs) return;
    let room: number = burst.messages;
    for (const round of this.#rounds.values()) {
      if (round.dueMs <= nowMs) room -= this.#respond(round, room, nowMs);
      if (room === 0) break;
    }
    this.#pausedUntilMs = nowMs + burst.pauseMs;
  }

  #track(
    request: Pick<Round, "typeName" | "ballot" | "proposed" | "hintsUntilMs">,
    nowMs: number,
  ): void {
    const key = keyOf(request.typeName, request.ballot);
    const hasRoom = this.#rounds.size < roundsMax || this.#rounds.has(key);
    if (!hasRoom || this.#rank >= responders.count) return;
    const offered = this.#rounds.get(key)?.offered;
    const round = { ...request, promiseCount: 0, offered, dueMs: 0, leftCount: 0, sendCount: 0 };
    round.dueMs = this.#dueMs(round, nowMs);
    this.#rounds.set(key, round);
  }

  #find(typeName: string, ballot: Ballot): Round | undefined {
    const round = this.#rounds.get(keyOf(typeName, ballot));
    return round && compareBallots(round.ballot, ballot) === 0 ? round : undefined;
  }

  /** How many plexo nodes respond before this one. */
  get #rank(): number {
    const { membership, instanceId } = this.#options;
    const rank = membership.voters.indexOf(instanceId);
    return rank < 0 ? membership.voters.length : rank;
  }

  /** When to respond: as soon as no other pyplexo node can hold an address unknown to this node. */
  #dueMs({ typeName, proposed, promiseCount, hintsUntilMs }: Round, nowMs: number): number {
    const { held, membership } = this.#options;
    const isKnown =
      proposed !== undefined || held.has(typeName) || promiseCount >= membership.pyplexoCount - 1;
    return (isKnown ? nowMs : Math.max(nowMs, hintsUntilMs)) + this.#rank * responders.staggerMs;
  }

  /** @returns How many messages were sent, at most `countMax`. */
  #respond(round: Round, countMax: number, nowMs: number): number {
    if (round.leftCount === 0) round.leftCount = this.#copyCount(round);
    const count = Math.min(countMax, round.leftCount);
    const message = this.#responseTo(round);
    for (let copy = 0; copy < count; copy += 1) this.#options.reply(message, nowMs);
    round.leftCount -= count;
    if (round.leftCount === 0) this.#scheduleRepeat(round, nowMs);
    return count;
  }

  /**
   * How many copies to send. The proposer counts all other nodes, and itself too if its messages
   * loop back.
   */
  #copyCount({ proposed, sendCount }: Round): number {
    const nodeCountMax = this.#options.membership.size + 1;
    if (proposed === undefined) return nodeCountMax;
    // One more than half of the nodes ends the proposer's wait.
    return sendCount === 0 ? Math.floor(nodeCountMax / 2) + 1 : 1;
  }

  #scheduleRepeat(round: Round, nowMs: number): void {
    round.dueMs = nowMs + repeat.firstMs * 2 ** round.sendCount;
    round.sendCount += 1;
    const sendCountMax = round.proposed === undefined ? repeat.promises : repeat.approvals;
    if (round.sendCount === sendCountMax) this.#end(round);
  }

  #end({ typeName, ballot }: Round): void {
    this.#rounds.delete(keyOf(typeName, ballot));
  }

  #responseTo(round: Round): PromiseMessage | Approval {
    const { instanceId } = this.#options;
    const { typeName, ballot, proposed } = round;
    const about = { typeName, epoch: 0n, ballot };
    if (proposed !== undefined) {
      return { kind: "approval", ...about, address: proposed, voterId: instanceId };
    }
    // Just below the proposer's own id, and therefore the highest id that is reported to it.
    const proposalId = ballot.proposalId - 1n;
    return {
      kind: "promise",
      ...about,
      // Marks a promise that no plexo node counts as a vote.
      voterId: 0n,
      accepted: proposalId > 0n ? { proposalId, instanceId } : noBallot,
      address: this.#addressFor(round),
      misdirected: false,
    };
  }

  /**
   * The decided address, else the one that this node accepted, else the one that plexo would
   * propose.
   */
  #addressFor(round: Round): number | undefined {
    const { table, acceptor, choose } = this.#options;
    const { typeName } = round;
    const known = table.get(typeName)?.address ?? acceptor.acceptedAddress(typeName, 0n);
    if (known !== undefined) return known;
    round.offered ??= this.#offerFor(typeName) ?? choose(typeName);
    return round.offered;
  }

  /** The address that was offered to another proposer for the same type. */
  #offerFor(typeName: string): number | undefined {
    for (const round of this.#rounds.values()) {
      if (round.typeName === typeName && round.offered !== undefined) return round.offered;
    }
    return undefined;
  }
}

function keyOf(typeName: string, { instanceId }: Ballot): string {
  return `${instanceId} ${typeName}`;
}
