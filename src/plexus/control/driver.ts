/** Runs the protocol for kept values on a set of channels, with a real clock and timer. */
import type { Clock } from "../../io/clock.ts";
import { Driver } from "../../io/protocol-driver.ts";
import {
  type KeptOutput,
  KeptProtocol,
  type KeptProtocolOptions,
  type ReceivedMessage,
} from "../../protocol/kept/kept-protocol.ts";
import type { ControlChannel } from "./channel.ts";

export class ControlDriver {
  channels: readonly ControlChannel[] = [];
  readonly protocol: KeptProtocol<unknown>;
  readonly #driver: Driver<ReceivedMessage, KeptOutput>;
  readonly #clock: Clock;

  constructor(
    options: Omit<KeptProtocolOptions, "channels">,
    clock: Clock,
    perform: (output: KeptOutput) => void,
  ) {
    this.#clock = clock;
    this.protocol = new KeptProtocol({ ...options, channels: () => this.channels });
    this.#driver = new Driver(this.protocol, perform, clock);
    // Only connections keep the process alive.
    this.#driver.unref();
  }

  /** Calls the protocol, and then carries out its outputs. */
  act(action: (protocol: KeptProtocol<unknown>, nowMs: number) => void): void {
    action(this.protocol, this.#clock.nowMs());
    this.#driver.performOutputs();
  }

  receive(received: ReceivedMessage): void {
    this.#driver.receive(received);
  }

  close(): void {
    this.act((protocol, nowMs) => protocol.close(nowMs));
    this.#driver.stop();
  }
}
