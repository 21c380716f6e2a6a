/**
 * PyplexoNode: behaves like a node of pyplexo 1.0.0 after its start, including its errors. The behaviour
 * was observed with the package on real sockets, or read in its source.
 *
 * - It sends promises on the channel of proposals, where other nodes treat them as proposals.
 * - It knows neither epochs nor voters. It counts every copy of a vote, and its own messages if it
 *   hears itself.
 * - It starts to wait for answers only a moment after the request. Earlier answers count, but do not
 *   end the wait.
 * - It never adopts an address on which others have agreed. It gets one only by winning its own round.
 */
import type { AddressSpace } from "../../../src/protocol/consensus/address-space.ts";
import { type Ballot, compareBallots, noBallot } from "../../../src/protocol/consensus/ballot.ts";
import type {
  ControlMessage,
  PromiseMessage,
} from "../../../src/protocol/consensus/messages/message.ts";
import type { AgreementOutput } from "../../../src/protocol/consensus/output.ts";
import { pyplexoHeartbeat } from "../../../src/protocol/consensus/pyplexo/pyplexo-interop.ts";
import type { Machine } from "../../../src/protocol/state-machine.ts";
import type { Random } from "../../../src/testing/random.ts";

export interface PyplexoNodeOptions {
  readonly instanceId: bigint;
  readonly space: AddressSpace;
  readonly random: Random;
  /** The time since 1970 when the node's clock shows 0. Its proposal ids are times. */
  readonly epochMs: number;
  /** The default of pyplexo is 30 s. */
  readonly intervalMs: number;
  /** The time for each of the two phases. The default of pyplexo is 5 s. */
  readonly timeoutMs: number;
}

/** The time after a request during which answers do not end the wait. */
const deafMs = 2;

/**
 * The last ballot on a type that the node has promised or started, and its address if there was one.
 */
interface Remembered {
  readonly ballot: Ballot;
  readonly address: number | undefined;
}

interface Round {
  readonly ballot: Ballot;
  readonly phase: "preparation" | "proposal";
  readonly address: number | undefined;
  readonly beganMs: number;
  endsAtMs: number;
}

export class PyplexoNode implements Machine<ControlMessage, AgreementOutput> {
  readonly instanceId: bigint;
  /** The addresses for which the node has a socket, by type. */
  readonly held: Map<string, number> = new Map();
  readonly #options: PyplexoNodeOptions;
  readonly #heardAtMs = new Map<bigint, number>();
  readonly #remembered = new Map<string, Remembered>();
  readonly #promises = new Map<string, PromiseMessage[]>();
  readonly #rejectionCounts = new Map<string, number>();
  readonly #approvalCounts = new Map<string, number>();
  readonly #rounds = new Map<string, Round>();
  readonly #heartbeatEveryMs: number;
  #outputs: AgreementOutput[] = [];
  /** Messages held back until the end of its start, which takes one interval. */
  readonly #unsent: ControlMessage[] = [];
  readonly #wanted: { readonly typeName: string; pollAtMs: number }[] = [];
  #peerCount = 0;
  readonly #startedAtMs: number;
  #isStarted = false;
  #nextHeartbeatMs: number;
  #nextCountMs: number;

  constructor(options: PyplexoNodeOptions, nowMs: number) {
    this.#options = options;
    this.instanceId = options.instanceId;
    this.#heartbeatEveryMs = (options.intervalMs / 2) * (1 + options.random.fraction());
    this.#startedAtMs = nowMs + options.intervalMs;
    this.#nextHeartbeatMs = nowMs;
    this.#nextCountMs = nowMs;
    this.wake(nowMs);
  }

  /** Asks for an address, and repeats this until it has one. */
  adapt(typeName: string, nowMs: number): void {
    if (this.held.has(typeName) || this.#rounds.has(typeName)) return;
    if (this.#wanted.some((wanted) => wanted.typeName === typeName)) return;
    if (this.#isStarted) this.#prepare(typeName, nowMs);
    else this.#wanted.push({ typeName, pollAtMs: nowMs + this.#options.intervalMs });
  }

  receive(message: ControlMessage, nowMs: number): void {
    switch (message.kind) {
      case "heartbeat":
        this.#heardAtMs.set(message.instanceId, nowMs);
        return;
      case "preparation":
        this.#takePreparation(message.typeName, message.ballot);
        return;
      case "promise":
        if (message.misdirected) this.#takeProposal(message, nowMs);
        else this.#takePromise(message, nowMs);
        return;
      case "rejection":
        this.#takeRejection(message.typeName, message.ballot, nowMs);
        return;
      case "proposal":
        this.#takeProposal(message, nowMs);
        return;
      case "approval":
        this.#takeApproval(message, nowMs);
        return;
      case "assignment":
        // The node does not know this channel.
        return;
      default:
        message satisfies never;
    }
  }

  wake(nowMs: number): void {
    const { intervalMs } = this.#options;
    if (nowMs >= this.#nextHeartbeatMs) {
      this.#nextHeartbeatMs = nowMs + this.#heartbeatEveryMs;
      this.#put(pyplexoHeartbeat(this.instanceId));
    }
    if (nowMs >= this.#nextCountMs) {
      this.#nextCountMs = nowMs + intervalMs / 2;
      const times = [...this.#heardAtMs.values()];
      this.#peerCount = times.filter((heardMs) => nowMs - heardMs <= intervalMs).length;
    }
    if (!this.#isStarted && nowMs >= this.#startedAtMs) {
      this.#isStarted = true;
      for (const message of this.#unsent.splice(0)) this.#put(message);
    }
    for (const wanted of this.#wanted.filter(({ pollAtMs }) => pollAtMs <= nowMs)) {
      this.#wanted.splice(this.#wanted.indexOf(wanted), 1);
      this.#prepare(wanted.typeName, nowMs);
    }
    for (const [typeName, round] of [...this.#rounds]) {
      if (nowMs >= round.endsAtMs) this.#endPhase(typeName, round, nowMs);
    }
  }

  drain(): AgreementOutput[] {
    const outputs = this.#outputs;
    this.#outputs = [];
    return outputs;
  }

  get deadlineMs(): number {
    let deadlineMs = Math.min(this.#nextHeartbeatMs, this.#nextCountMs);
    if (!this.#isStarted) deadlineMs = Math.min(deadlineMs, this.#startedAtMs);
    for (const { pollAtMs } of this.#wanted) deadlineMs = Math.min(deadlineMs, pollAtMs);
    for (const { endsAtMs } of this.#rounds.values()) deadlineMs = Math.min(deadlineMs, endsAtMs);
    return deadlineMs;
  }

  #takePreparation(typeName: string, ballot: Ballot): void {
    if (ballot.instanceId === this.instanceId) return;
    const before = this.#remembered.get(typeName);
    if (before !== undefined && compareBallots(ballot, before.ballot) <= 0) {
      this.#send({
        kind: "rejection",
        typeName,
        epoch: 0n,
        ballot,
        voterId: 0n,
        promised: noBallot,
      });
      return;
    }
    this.#remembered.set(typeName, { ballot, address: before?.address });
    this.#send({
      kind: "promise",
      typeName,
      epoch: 0n,
      ballot,
      voterId: 0n,
      accepted: before?.ballot ?? noBallot,
      address: before?.address,
      misdirected: true,
    });
  }

  #takePromise(promise: PromiseMessage, nowMs: number): void {
    const { typeName, ballot } = promise;
    if (ballot.instanceId !== this.instanceId) return;
    const promises = this.#promises.get(typeName) ?? [];
    promises.push(promise);
    this.#promises.set(typeName, promises);
    if (promises.length >= this.#peerCount) this.#stopWaiting(typeName, "preparation", nowMs);
  }

  #takeRejection(typeName: string, ballot: Ballot, nowMs: number): void {
    if (ballot.instanceId !== this.instanceId) return;
    const count = (this.#rejectionCounts.get(typeName) ?? 0) + 1;
    this.#rejectionCounts.set(typeName, count);
    if (count > this.#peerCount / 2) this.#stopWaiting(typeName, "preparation", nowMs);
  }

  /** Handles a proposal, or a promise on the channel of proposals. */
  #takeProposal(
    proposal: {
      readonly typeName: string;
      readonly ballot: Ballot;
      readonly address: number | undefined;
    },
    nowMs: number,
  ): void {
    const { typeName, ballot, address } = proposal;
    const before = this.#remembered.get(typeName);
    if (before === undefined || compareBallots(before.ballot, ballot) !== 0) return;
    this.#remembered.set(typeName, { ballot, address });
    const approval = {
      kind: "approval",
      typeName,
      epoch: 0n,
      ballot,
      address,
      voterId: 0n,
    } as const;
    this.#send(approval);
    this.#takeApproval(approval, nowMs);
  }

  #takeApproval(
    approval: { readonly typeName: string; readonly ballot: Ballot },
    nowMs: number,
  ): void {
    const { typeName, ballot } = approval;
    const key = approvalKey(typeName, ballot);
    const count = (this.#approvalCounts.get(key) ?? 0) + 1;
    this.#approvalCounts.set(key, count);
    // With a majority for another node's ballot, pyplexo looks for the type in the wrong place, and
    // fails.
    if (count > this.#peerCount / 2 && ballot.instanceId === this.instanceId) {
      this.#stopWaiting(typeName, "proposal", nowMs);
    }
  }

  #stopWaiting(typeName: string, phase: Round["phase"], nowMs: number): void {
    const round = this.#rounds.get(typeName);
    if (round?.phase === phase && nowMs >= round.beganMs + deafMs) round.endsAtMs = nowMs;
  }

  #prepare(typeName: string, nowMs: number): void {
    const { epochMs, timeoutMs } = this.#options;
    // pyplexo computes nanoseconds as a double, so the steps are 256.
    const proposalId = BigInt(Math.floor(((epochMs + nowMs) * 1e6) / 256)) * 256n;
    const ballot = { proposalId, instanceId: this.instanceId };
    this.#rounds.set(typeName, {
      ballot,
      phase: "preparation",
      address: undefined,
      beganMs: nowMs,
      endsAtMs: nowMs + timeoutMs,
    });
    this.#send({ kind: "preparation", typeName, epoch: 0n, ballot });
  }

  #endPhase(typeName: string, round: Round, nowMs: number): void {
    if (round.phase === "preparation") this.#propose(typeName, round, nowMs);
    else this.#conclude(typeName, round, nowMs);
  }

  #propose(typeName: string, { ballot }: Round, nowMs: number): void {
    const promises = this.#promises.get(typeName) ?? [];
    const rejectionCount = this.#rejectionCounts.get(typeName) ?? 0;
    this.#promises.delete(typeName);
    this.#rejectionCounts.delete(typeName);
    const half = this.#peerCount / 2;
    if (promises.length < half || rejectionCount > half) {
      this.#prepare(typeName, nowMs);
      return;
    }
    const address = hintOf(promises) ?? this.#freeAddress();
    this.#remembered.set(typeName, { ballot, address });
    const endsAtMs = nowMs + this.#options.timeoutMs;
    this.#rounds.set(typeName, { ballot, phase: "proposal", address, beganMs: nowMs, endsAtMs });
    this.#send({ kind: "proposal", typeName, epoch: 0n, ballot, address });
  }

  #conclude(typeName: string, { ballot, address }: Round, nowMs: number): void {
    const count = this.#approvalCounts.get(approvalKey(typeName, ballot)) ?? 0;
    if (address === undefined || count < this.#peerCount / 2) {
      this.#prepare(typeName, nowMs);
      return;
    }
    this.#rounds.delete(typeName);
    this.held.set(typeName, address);
  }

  /** Picks an address that the node itself does not use. It does not check whether others use it. */
  #freeAddress(): number {
    const { space, random } = this.#options;
    const used = new Set(this.held.values());
    for (;;) {
      const address = random.below(space.size);
      if (space.canLease(address) && !used.has(address)) return address;
      if (used.size >= space.capacity) used.clear();
    }
  }

  #send(message: ControlMessage): void {
    if (this.#isStarted) this.#put(message);
    else this.#unsent.push(message);
  }

  #put(message: ControlMessage): void {
    this.#outputs.push({ kind: "send", message });
  }
}

/**
 * The address in the promise with the highest accepted ballot, ignoring promises without an address.
 */
function hintOf(promises: readonly PromiseMessage[]): number | undefined {
  let best: PromiseMessage | undefined;
  for (const promise of promises) {
    if (promise.address === undefined) continue;
    if (best === undefined || compareBallots(promise.accepted, best.accepted) > 0) best = promise;
  }
  return best?.address;
}

function approvalKey(typeName: string, { proposalId, instanceId }: Ballot): string {
  return `${typeName} ${proposalId}.${instanceId}`;
}
