/**
 * G5, continuity: when a type moves to another address, no message from a sender to a receiver is lost,
 * repeated or reordered, as long as the two hear each other.
 *
 * The check of a sender and a receiver begins when both hold the same record, use its address, and hear
 * each other. It ends when they no longer hear each other.
 */
import type { AgreementOutput } from "../../../../src/protocol/consensus/output.ts";
import type { AgreementHost, Running } from "../agreement-host.ts";
import type { Sending } from "../data-plane.ts";
import { type Checker, Violation } from "./checker.ts";

/** The numbers that a receiver should get: the first one, and the next one. */
interface Watch {
  readonly first: number;
  next: number;
}

export class ContinuityChecker implements Checker {
  readonly name = "G5 continuity";
  checkedCount = 0;
  /** The number of moves, counted for each receiver under observation. */
  moveCount = 0;
  /** The receivers under observation, by sending. */
  readonly #watched = new Map<Sending, Map<Running, Watch>>();

  /** Called before `number` is sent, if `receiver` listens to the type. */
  dataSent(sending: Sending, receiver: Running, number: number): void {
    let receivers = this.#watched.get(sending);
    if (receivers === undefined) {
      receivers = new Map();
      this.#watched.set(sending, receivers);
    }
    if (!receivers.has(receiver) && isSettled(sending, receiver)) {
      receivers.set(receiver, { first: number, next: number });
    }
  }

  dataDelivered(sending: Sending, receiver: Running, number: number): void {
    const watch = this.#watched.get(sending)?.get(receiver);
    // Messages sent before the observation may be lost.
    if (watch === undefined || number < watch.first) return;
    this.checkedCount += 1;
    if (number !== watch.next) {
      this.#fail(sending, receiver, `gets ${number} where ${watch.next} is next`);
    }
    watch.next += 1;
  }

  put(host: AgreementHost, output: AgreementOutput): void {
    const { running } = host;
    if (running === undefined || output.kind !== "view") return;
    for (const [{ sender }, receivers] of this.#watched) {
      for (const receiver of receivers.keys()) {
        if (sender !== running && receiver !== running) continue;
        if (!hearEachOther(sender, receiver)) receivers.delete(receiver);
      }
    }
  }

  /** The sender continues at another address. */
  moved(sending: Sending): void {
    this.moveCount += this.#watched.get(sending)?.size ?? 0;
  }

  /** The sender has stopped sending the type. */
  interrupted(running: Running, typeName: string): void {
    for (const [sending, receivers] of this.#watched) {
      if (sending.sender === running && sending.typeName === typeName) receivers.clear();
    }
  }

  /** The receiver has stopped listening. */
  left(running: Running, typeName: string): void {
    for (const [sending, receivers] of this.#watched) {
      if (sending.typeName === typeName) receivers.delete(running);
    }
  }

  /** Called long after the last message was sent. */
  ended(): void {
    for (const [sending, receivers] of this.#watched) {
      for (const [receiver, { next }] of receivers) {
        if (next === sending.next) continue;
        this.#fail(sending, receiver, `never gets ${next} to ${sending.next - 1}`);
      }
    }
  }

  #fail({ sender, typeName }: Sending, receiver: Running, what: string): never {
    throw new Violation(
      this.name,
      `${receiver.instanceId}, which listens to ${typeName} of ${sender.instanceId}, ${what}`,
    );
  }
}

function isSettled({ sender, typeName }: Sending, receiver: Running): boolean {
  if (!hearEachOther(sender, receiver)) return false;
  const sent = sender.agreement.record(typeName);
  const heard = receiver.agreement.record(typeName);
  if (sent === undefined || sent.address !== heard?.address || sent.epoch !== heard.epoch) {
    return false;
  }
  const { send = [] } = sender.routes.get(typeName) ?? {};
  const { listen = [] } = receiver.routes.get(typeName) ?? {};
  return send.length === 1 && send[0] === sent.address && listen.includes(sent.address);
}

function hearEachOther(left: Running, right: Running): boolean {
  return left.voters.includes(right.instanceId) && right.voters.includes(left.instanceId);
}
