/**
 * DataPlane: the application's messages, which are sent to the addresses from the agreement. A sender
 * has one stream for each address. Like repaired multicast, a stream loses nothing and keeps its order,
 * but there is no order between two streams of a sender. A receiver gets the messages at the addresses
 * that it has joined.
 */

import { Handover } from "../../../src/protocol/consensus/handover.ts";
import type { RouteOutput } from "../../../src/protocol/consensus/output.ts";
import type { Random } from "../../../src/testing/random.ts";
import type { AgreementHost, Place, Running } from "./agreement-host.ts";
import type { ContinuityChecker } from "./checkers/continuity.ts";

export interface DataPlaneOptions {
  readonly hosts: readonly AgreementHost[];
  readonly typeNames: readonly string[];
  readonly delayMaxMs: number;
  readonly random: Random;
  readonly checker: ContinuityChecker;
  readonly nowMs: () => number;
  readonly at: (atMs: number, action: () => void) => void;
}

/** One sender of one type. Its messages are consecutive numbers. */
export interface Sending {
  readonly sender: Running;
  readonly typeName: string;
  next: number;
  streamCount: number;
  /** The open streams, by address. */
  readonly streams: Map<number, Stream>;
  /** When the last message arrives in any stream, by address and receiver. */
  readonly arrivesMs: Map<number, Map<Running, number>>;
}

interface Stream {
  readonly sending: Sending;
  /** Unique among the streams of the same sending. */
  readonly id: number;
  readonly address: number;
  /** The stream that this one replaces. */
  readonly follows: Stream | undefined;
}

interface Receiving {
  readonly place: Place;
  readonly succession: Handover<number>;
  readonly joined: Set<number>;
  /** The streams from which something has arrived. */
  readonly begun: WeakSet<Stream>;
}

export class DataPlane {
  readonly #options: DataPlaneOptions;
  /** By type, and then by sender or receiver. */
  readonly #sendings = new Map<string, Map<bigint, Sending>>();
  readonly #receivings = new Map<string, Map<Running, Receiving>>();

  constructor(options: DataPlaneOptions) {
    this.#options = options;
    for (const typeName of options.typeNames) {
      this.#sendings.set(typeName, new Map());
      this.#receivings.set(typeName, new Map());
    }
  }

  /** Applies the new addresses at which a host sends and listens to a type. */
  route(host: AgreementHost, { typeName, send, listen }: RouteOutput): void {
    const { running } = host;
    const sendings = this.#sendings.get(typeName);
    if (running === undefined || sendings === undefined) return;
    this.#join(host, running, typeName, listen);
    const sending = sendings.get(running.instanceId) ?? {
      sender: running,
      typeName,
      next: 0,
      streamCount: 0,
      streams: new Map<number, Stream>(),
      arrivesMs: new Map<number, Map<Running, number>>(),
    };
    sendings.set(running.instanceId, sending);
    if (send.length === 0) this.#options.checker.interrupted(running, typeName);
    this.#switch(sending, send);
  }

  /** Sends one message of each type from every sender that has an address. */
  sendAll(): void {
    for (const { running } of this.#options.hosts) {
      if (running === undefined) continue;
      for (const sendings of this.#sendings.values()) {
        const sending = sendings.get(running.instanceId);
        if (sending !== undefined && sending.streams.size > 0) this.#send(sending);
      }
    }
  }

  #send(sending: Sending): void {
    const number = sending.next;
    sending.next += 1;
    for (const receiver of this.#receivings.get(sending.typeName)?.keys() ?? []) {
      if (receiver !== sending.sender) this.#options.checker.dataSent(sending, receiver, number);
    }
    for (const stream of sending.streams.values()) this.#transfer(stream, number);
  }

  #switch(sending: Sending, addresses: readonly number[]): void {
    let left: Stream | undefined;
    for (const [address, stream] of sending.streams) {
      if (addresses.includes(address)) continue;
      this.#transfer(stream, "end");
      sending.streams.delete(address);
      left ??= stream;
    }
    if (left !== undefined && addresses.length > 0) this.#options.checker.moved(sending);
    for (const address of addresses) {
      if (sending.streams.has(address)) continue;
      const id = sending.streamCount++;
      sending.streams.set(address, { sending, id, address, follows: left });
    }
  }

  #join(
    { place }: AgreementHost,
    running: Running,
    typeName: string,
    addresses: readonly number[],
  ): void {
    const receivings = this.#receivings.get(typeName);
    if (addresses.length === 0) {
      receivings?.delete(running);
      this.#options.checker.left(running, typeName);
      return;
    }
    let receiving = receivings?.get(running);
    if (receiving === undefined) {
      receiving = {
        place,
        joined: new Set(),
        begun: new WeakSet(),
        succession: new Handover<number>({
          deliver: (senderId, number) => this.#deliver(senderId, typeName, running, number),
          // Missing messages are detected by their numbers.
          gap: () => undefined,
        }),
      };
      receivings?.set(running, receiving);
    }
    receiving.joined.clear();
    for (const address of addresses) receiving.joined.add(address);
  }

  /** Sends a message, or the end of the stream, to all who have joined its address. */
  #transfer(stream: Stream, item: number | "end"): void {
    const { sender, typeName } = stream.sending;
    const { nowMs, at, random, delayMaxMs } = this.#options;
    const lastMs = stream.sending.arrivesMs.get(stream.address) ?? new Map<Running, number>();
    stream.sending.arrivesMs.set(stream.address, lastMs);
    for (const [receiver, receiving] of this.#receivings.get(typeName) ?? []) {
      if (receiver === sender || !receiving.joined.has(stream.address)) continue;
      const arrivesMs = Math.max(
        lastMs.get(receiver) ?? 0,
        nowMs() + 0.1 + random.fraction() * delayMaxMs,
      );
      lastMs.set(receiver, arrivesMs);
      at(arrivesMs, () => this.#arrive(stream, receiver, receiving, item));
    }
  }

  #arrive(stream: Stream, receiver: Running, receiving: Receiving, item: number | "end"): void {
    const { id, address, follows, sending } = stream;
    const { succession, place } = receiving;
    // The receiver has crashed or left in the meantime.
    if (this.#receivings.get(sending.typeName)?.get(receiver) !== receiving) return;
    if (!receiving.joined.has(address)) return;
    const senderId = sending.sender.instanceId;
    if (!receiving.begun.has(stream)) {
      receiving.begun.add(stream);
      // A receiver does not wait for the end of a stream that it does not hear.
      const listened = follows !== undefined && receiving.joined.has(follows.address);
      succession.begin(senderId, id, listened ? follows.id : undefined, place.nowMs);
      this.#orderWake(receiving);
    }
    if (item === "end") succession.finish(senderId, id);
    else succession.arrive(senderId, id, item);
  }

  #orderWake(receiving: Receiving): void {
    const { succession, place } = receiving;
    const { deadlineMs } = succession;
    if (deadlineMs === undefined) return;
    const { at, nowMs } = this.#options;
    at(nowMs() + deadlineMs - place.nowMs, () => {
      succession.wake(place.nowMs);
      this.#orderWake(receiving);
    });
  }

  #deliver(senderId: bigint, typeName: string, receiver: Running, number: number): void {
    const sending = this.#sendings.get(typeName)?.get(senderId);
    if (sending !== undefined) this.#options.checker.dataDelivered(sending, receiver, number);
  }
}
