/**
 * The Paxos proposer, which runs ballots for the types that need an address.
 *
 * A ballot's view is fixed at its preparation. If the view changes, the proposer abandons the
 * ballot. After a rejection, it starts a higher ballot after a random back-off, which doubles up to
 * 1 s.
 *
 * A proposer that backs off or moves a type yields to each rival's prepare for 30 to 60 ms, at most
 * three times. These delays grow with measured response times, which prevents livelock on a busy
 * machine.
 */
import type { Acceptor } from "./acceptor.ts";
import { compareBallots, proposalIdMax } from "./ballot.ts";
import { BallotQueue } from "./ballot-queue.ts";
import { BallotRun } from "./ballot-run.ts";
import { DeferralCounts } from "./deferral-counts.ts";
import type { Membership } from "./membership.ts";
import type { Approval, ControlMessage, PromiseMessage, Rejection } from "./messages/message.ts";
import type { AgreementIncidentReason, AgreementOutput, BallotOutput } from "./output.ts";
import { pyplexoHintMs } from "./pyplexo/pyplexo-rounds.ts";
import { RttEstimator } from "./rtt-estimator.ts";

/** The maximum number of types with a ballot at the same time. Further types are queued. */
const attemptsMax = 64;

/** The pause before a queued type starts. It limits how many types one node decides per second. */
const dequeuePauseMs = 10;

/**
 * The proposer retransmits an unanswered message after `first`, or after two round trips if that is
 * longer. The timeout then doubles each time, up to `most`.
 */
const retransmitMs = { first: 40, most: 1_000 } as const;

/**
 * The longest random back-off after the first rejection. It doubles with each rejection, up to
 * `most`. The proposer also waits two round trips, so that the rival can finish.
 */
const backOffMs = { first: 20, most: 1_000 } as const;

/** After a view change, a new ballot replaces the abandoned one within this time. */
const renewMsMax = 10;

/**
 * The minimum time for which a node defers to a rival whose ballot starts before its own. It waits
 * three round trips if that is longer: a ballot needs two, and the decision has to arrive.
 */
const deferMsMin = 30;

/** A type that cannot be decided is retried after `first`. The delay then doubles up to `most`. */
const retryMs = { first: 10_000, most: 600_000 } as const;

/**
 * If a voter in view has not replied to this many transmissions of a ballot, the proposer assumes
 * that the voter receives nothing from this node.
 */
const unansweredSendsMax = 8;

/**
 * The state of one type, which waits for its ballot to start, for votes, or for a back-off to end.
 */
interface Attempt {
  readonly typeName: string;
  run: BallotRun | undefined;
  /** When to start the ballot, or to retransmit its last message. */
  dueMs: number;
  sendCount: number;
  /** When the ballot's preparation, or its proposal, was first sent. */
  firstSentMs: number;
  backOffMs: number;
  readonly deferrals: DeferralCounts;
  /**
   * Until when pyplexo nodes may report an address that they hold. All ballots of the attempt share
   * this deadline.
   */
  hintsUntilMs: number;
}

export interface ProposerOptions {
  readonly instanceId: bigint;
  readonly acceptor: Acceptor;
  readonly membership: Membership;
  readonly random: () => number;
  /** The epoch that must be decided for a type; undefined if the type needs no decision. */
  readonly neededEpoch: (typeName: string) => bigint | undefined;
  /** Chooses a free address for the type; undefined if there is none. */
  readonly choose: (typeName: string) => number | undefined;
  readonly decide: (typeName: string, epoch: bigint, address: number, nowMs: number) => void;
  readonly emit: (output: AgreementOutput) => void;
}

export class Proposer {
  readonly #options: ProposerOptions;
  readonly #attempts = new Map<string, Attempt>();
  readonly #queue = new BallotQueue();
  readonly #rtt = new RttEstimator();
  /** Types that could not be decided, each with its last retry delay. */
  readonly #failed = new Map<string, number>();
  /** Voters that have been reported as unreachable. */
  readonly #reported = new Set<bigint>();
  #view: readonly bigint[] = [];
  #startMs = Number.NEGATIVE_INFINITY;

  constructor(options: ProposerOptions) {
    this.#options = options;
  }

  get deadlineMs(): number {
    const hasRoom = this.#attempts.size < attemptsMax;
    let deadlineMs = hasRoom ? this.#queue.deadlineMs : Number.POSITIVE_INFINITY;
    for (const { dueMs } of this.#attempts.values()) deadlineMs = Math.min(deadlineMs, dueMs);
    return deadlineMs;
  }

  /** The number of types that are being decided or are queued. */
  get size(): number {
    return this.#attempts.size + this.#queue.size;
  }

  /** The addresses proposed in current ballots. */
  *proposedAddresses(): Generator<number> {
    for (const { run } of this.#attempts.values())
      if (run?.address !== undefined) yield run.address;
  }

  /** Lets ballots start at `startMs` or later, once this node is a voter. Can be called again. */
  startAt(startMs: number): void {
    for (const attempt of this.#attempts.values()) {
      const waits = attempt.dueMs === this.#startMs || attempt.dueMs === Number.POSITIVE_INFINITY;
      if (waits) attempt.dueMs = startMs;
    }
    this.#startMs = startMs;
  }

  /**
   * Gets the type decided, unless another node does so first.
   * @param delayMs The delay before the ballot; 0 for a first address, which the application is
   *   waiting for.
   */
  request(typeName: string, nowMs: number, delayMs: number): void {
    const attempt = this.#attempts.get(typeName);
    if (attempt?.run !== undefined && attempt.run.epoch !== this.#options.neededEpoch(typeName)) {
      // The epoch has been decided in the meantime, so no acceptor would vote in this ballot.
      this.#abandon(attempt, nowMs + delayMs);
    }
    if (attempt !== undefined || this.#queue.has(typeName)) return;
    if (delayMs > 0) this.#queue.addDelayed(typeName, nowMs + delayMs);
    else if (this.#attempts.size >= attemptsMax) this.#queue.addFirst(typeName);
    else this.#begin(typeName, nowMs);
  }

  /** Cancels the attempt for a type that no longer needs a decision. */
  cancel(typeName: string, nowMs: number): void {
    this.#queue.delete(typeName);
    this.#failed.delete(typeName);
    const attempt = this.#attempts.get(typeName);
    if (attempt === undefined) return;
    if (attempt.run !== undefined) this.#report(attempt.run, typeName, "given-up");
    this.#end(typeName, nowMs);
  }

  /** Restarts the running ballots, because the voters for this node's ballots have changed. */
  viewChanged(nowMs: number): void {
    this.#view = this.#options.membership.view;
    for (const voterId of this.#reported) {
      if (this.#options.membership.get(voterId) === undefined) this.#reported.delete(voterId);
    }
    for (const attempt of this.#attempts.values()) {
      if (attempt.run !== undefined) this.#abandon(attempt, nowMs + this.#randomUpTo(renewMsMax));
    }
  }

  /** Defers to another node that has started a ballot for the type. */
  rivalPrepared(typeName: string, rivalId: bigint, nowMs: number): void {
    const rival = this.#options.membership.get(rivalId) === undefined ? 0n : rivalId;
    const deferMs = Math.max(deferMsMin, 3 * this.#rtt.roundTripMs);
    const untilMs = nowMs + deferMs + this.#randomUpTo(deferMs);
    const attempt = this.#attempts.get(typeName);
    if (attempt === undefined) this.#queue.defer(typeName, rival, untilMs);
    if (attempt === undefined || attempt.run !== undefined || !attempt.deferrals.tryDefer(rival))
      return;
    attempt.dueMs = Math.max(attempt.dueMs, untilMs);
  }

  handlePromise(promise: PromiseMessage, nowMs: number): void {
    const target = this.#ballotOf(promise);
    if (target === undefined || target.run.address !== undefined) return;
    const { attempt, run } = target;
    run.addPromise(promise.voterId, promise.accepted, promise.address);
    this.#proceed(attempt, run, nowMs);
  }

  /**
   * Handles a pyplexo node's reply to a preparation. The reply is not a vote; it only shows whether
   * the node holds an address.
   */
  handleHint({ typeName, ballot }: PromiseMessage, nowMs: number): void {
    const attempt = this.#attempts.get(typeName);
    if (attempt?.run === undefined) return;
    const { run } = attempt;
    if (run.address !== undefined || compareBallots(ballot, run.ballot) !== 0) return;
    run.hintCount += 1;
    this.#proceed(attempt, run, nowMs);
  }

  handleApproval(approval: Approval, nowMs: number): void {
    const target = this.#ballotOf(approval);
    if (target === undefined) return;
    const { attempt, run } = target;
    if (approval.address === undefined || approval.address !== run.address) return;
    run.addApproval(approval.voterId);
    this.#proceed(attempt, run, nowMs);
  }

  handleRejection(rejection: Rejection, nowMs: number): void {
    const target = this.#ballotOf(rejection);
    if (target === undefined) return;
    const { attempt, run } = target;
    run.addRejection(rejection.voterId);
    if (!run.isRejected) return;
    this.#rtt.addSample(nowMs - attempt.firstSentMs);
    this.#backOff(attempt, nowMs);
  }

  wake(nowMs: number): void {
    this.#startQueued(nowMs, nowMs);
    for (const attempt of this.#attempts.values()) {
      if (attempt.dueMs > nowMs) continue;
      if (attempt.run === undefined) this.#prepare(attempt, nowMs);
      else if (!this.#proceed(attempt, attempt.run, nowMs))
        this.#retransmit(attempt, attempt.run, nowMs);
    }
  }

  #begin(typeName: string, dueMs: number): void {
    const { first } = backOffMs;
    const attempt: Attempt = {
      typeName,
      run: undefined,
      dueMs,
      sendCount: 0,
      firstSentMs: dueMs,
      backOffMs: first,
      deferrals: new DeferralCounts(),
      hintsUntilMs: Number.POSITIVE_INFINITY,
    };
    this.#attempts.set(typeName, attempt);
  }

  #end(typeName: string, nowMs: number): void {
    this.#attempts.delete(typeName);
    this.#startQueued(nowMs, nowMs + dequeuePauseMs);
  }

  #startQueued(nowMs: number, beginMs: number): void {
    while (this.#attempts.size < attemptsMax) {
      const typeName = this.#queue.shift(nowMs);
      if (typeName === undefined) return;
      this.#begin(typeName, beginMs);
    }
  }

  #prepare(attempt: Attempt, nowMs: number): void {
    const { instanceId, acceptor, membership, neededEpoch } = this.#options;
    const { typeName } = attempt;
    const epoch = neededEpoch(typeName);
    if (epoch === undefined) {
      this.#end(typeName, nowMs);
      return;
    }
    // This node does not vote yet. `startAt` will continue the attempt.
    if (!membership.isVoter) {
      attempt.dueMs = Number.POSITIVE_INFINITY;
      return;
    }
    if (nowMs < this.#startMs) {
      attempt.dueMs = this.#startMs;
      return;
    }
    const proposalId = acceptor.takeProposalId(typeName, nowMs);
    if (proposalId > proposalIdMax) {
      const message = `no proposal id below 2^63 is left for ${typeName}; a node has used the last one`;
      this.#fail(typeName, "proposals-exhausted", message, nowMs);
      return;
    }
    const ballot = { proposalId, instanceId };
    const run = new BallotRun(epoch, ballot, this.#view);
    attempt.run = run;
    attempt.hintsUntilMs = Math.min(attempt.hintsUntilMs, nowMs + pyplexoHintMs);
    attempt.sendCount = 0;
    attempt.firstSentMs = nowMs;
    this.#report(run, typeName, "prepared");
    const own = acceptor.prepare(typeName, epoch, ballot, nowMs);
    if (own.kind === "promised") run.addPromise(instanceId, own.accepted, own.address);
    else run.addRejection(instanceId);
    this.#send(attempt, run, nowMs);
    this.#proceed(attempt, run, nowMs);
  }

  /**
   * Moves on to the next phase, or to the decision, if there are enough votes.
   * @returns Whether the ballot has moved on.
   */
  #proceed(attempt: Attempt, run: BallotRun, nowMs: number): boolean {
    if (!run.hasQuorum) return false;
    if (run.address !== undefined) {
      this.#rtt.addSample(nowMs - attempt.firstSentMs);
      this.#decide(attempt.typeName, run, run.address, nowMs);
      return true;
    }
    if (this.#mayGetHints(attempt, run, nowMs)) return false;
    this.#propose(attempt, run, nowMs);
    return true;
  }

  /** Whether a pyplexo node may still report an address that it holds. */
  #mayGetHints(attempt: Attempt, { hintCount }: BallotRun, nowMs: number): boolean {
    const isOver = nowMs >= attempt.hintsUntilMs;
    if (isOver || hintCount >= this.#options.membership.pyplexoCount) return false;
    attempt.dueMs = Math.min(attempt.dueMs, attempt.hintsUntilMs);
    return true;
  }

  #propose(attempt: Attempt, run: BallotRun, nowMs: number): void {
    const { instanceId, acceptor, choose } = this.#options;
    const { typeName } = attempt;
    const address = run.acceptedAddress ?? choose(typeName);
    if (address === undefined) {
      const message = `no address of the network is free for ${typeName}; choose a larger network`;
      this.#fail(typeName, "addresses-exhausted", message, nowMs);
      return;
    }
    const own = acceptor.accept(typeName, run.epoch, run.ballot, address, nowMs);
    if (own.kind !== "accepted" && run.view.includes(instanceId)) {
      this.#backOff(attempt, nowMs);
      return;
    }
    run.propose(address);
    attempt.sendCount = 0;
    attempt.firstSentMs = nowMs;
    this.#report(run, typeName, "proposed");
    if (own.kind === "accepted") run.addApproval(instanceId);
    this.#send(attempt, run, nowMs);
    this.#proceed(attempt, run, nowMs);
  }

  #decide(typeName: string, run: BallotRun, address: number, nowMs: number): void {
    this.#report(run, typeName, "decided");
    this.#end(typeName, nowMs);
    this.#options.decide(typeName, run.epoch, address, nowMs);
  }

  /** Retransmits the ballot, or starts a higher one, because the votes have not arrived in time. */
  #retransmit(attempt: Attempt, run: BallotRun, nowMs: number): void {
    if (attempt.sendCount === unansweredSendsMax) this.#reportSilent(run);
    // Voters that rejected this ballot would vote for a higher one. The rest may never reply.
    if (run.hasRejection) {
      // Count the timeout as a round trip. Otherwise this node would preempt its rivals ever
      // faster.
      this.#rtt.addSample(nowMs - attempt.firstSentMs);
      this.#backOff(attempt, nowMs);
      return;
    }
    this.#send(attempt, run, nowMs);
    // With a quorum, the ballot only waits for pyplexo nodes, until their deadline.
    if (run.hasQuorum) attempt.dueMs = Math.min(attempt.dueMs, attempt.hintsUntilMs);
  }

  #send(attempt: Attempt, run: BallotRun, nowMs: number): void {
    const { typeName } = attempt;
    const { epoch, ballot, address } = run;
    const message: ControlMessage =
      address === undefined
        ? { kind: "preparation", typeName, epoch, ballot }
        : { kind: "proposal", typeName, epoch, ballot, address };
    this.#options.emit({ kind: "send", message });
    const firstMs = Math.max(retransmitMs.first, 2 * this.#rtt.roundTripMs);
    const waitMs = Math.min(retransmitMs.most, firstMs * 2 ** attempt.sendCount);
    attempt.sendCount += 1;
    attempt.dueMs = nowMs + waitMs * (0.75 + this.#randomUpTo(0.5));
  }

  #backOff(attempt: Attempt, nowMs: number): void {
    const rivalMs = 2 * this.#rtt.roundTripMs;
    this.#abandon(attempt, nowMs + rivalMs + this.#randomUpTo(attempt.backOffMs + rivalMs));
    attempt.backOffMs = Math.min(backOffMs.most, attempt.backOffMs * 2);
  }

  #abandon(attempt: Attempt, dueMs: number): void {
    if (attempt.run !== undefined) this.#report(attempt.run, attempt.typeName, "given-up");
    attempt.run = undefined;
    attempt.dueMs = dueMs;
  }

  /** The attempt and ballot that a vote belongs to; undefined if the ballot has ended. */
  #ballotOf({
    typeName,
    epoch,
    ballot,
  }: PromiseMessage | Approval | Rejection):
    | { readonly attempt: Attempt; readonly run: BallotRun }
    | undefined {
    const attempt = this.#attempts.get(typeName);
    if (attempt?.run === undefined) return undefined;
    const { run } = attempt;
    const isFor = compareBallots(ballot, run.ballot) === 0 && epoch === run.epoch;
    return isFor ? { attempt, run } : undefined;
  }

  #reportSilent(run: BallotRun): void {
    for (const instanceId of run.silentVoters) {
      if (this.#reported.has(instanceId)) continue;
      this.#reported.add(instanceId);
      this.#options.emit({
        kind: "incident",
        reason: "one-way",
        message: `node ${instanceId} sends heartbeats but does not reply; does a firewall block this node's packets to it?`,
        typeName: undefined,
        instanceId,
      });
    }
  }

  #fail(typeName: string, reason: AgreementIncidentReason, message: string, nowMs: number): void {
    const attempt = this.#attempts.get(typeName);
    if (attempt?.run !== undefined) this.#report(attempt.run, typeName, "given-up");
    this.#end(typeName, nowMs);
    const failedMs = this.#failed.get(typeName);
    const waitMs = Math.min(retryMs.most, failedMs === undefined ? retryMs.first : failedMs * 2);
    this.#failed.set(typeName, waitMs);
    this.#queue.addDelayed(typeName, nowMs + waitMs);
    if (failedMs !== undefined) return;
    this.#options.emit({ kind: "incident", reason, message, typeName, instanceId: undefined });
  }

  #report(run: BallotRun, typeName: string, step: BallotOutput["step"]): void {
    const { epoch, ballot, view, address } = run;
    this.#options.emit({ kind: "ballot", step, typeName, epoch, ballot, view, address });
  }

  #randomUpTo(bound: number): number {
    return this.#options.random() * bound;
  }
}
