/** Runs the protocol for kept values on a set of channels, with a real clock and timer. */
import type { Clock } from "../../io/clock.ts";
import { Drive } from "../../io/drive.ts";
import type { PlexusId } from "../../protocol/kept/message.ts";
import { type Heard, type KeptOutput, KeptTalk } from "../../protocol/kept/talk.ts";
import type { PlexusLine } from "../kept/plexus-line.ts";

export class ControlDriver {
  channels: readonly PlexusLine[] = [];
  readonly protocol: KeptTalk<unknown>;
  readonly #driver: Drive<Heard, KeptOutput>;
  readonly #clock: Clock;

  constructor(id: PlexusId, clock: Clock, perform: (output: KeptOutput) => void) {
    this.#clock = clock;
    this.protocol = new KeptTalk({ id, lines: () => this.channels });
    this.#driver = new Drive(this.protocol, perform, clock);
    // Only connections keep the process alive.
    this.#driver.unref();
  }

  /** Calls the protocol, and then carries out its outputs. */
  act(action: (protocol: KeptTalk<unknown>, nowMs: number) => void): void {
    action(this.protocol, this.#clock.nowMs());
    this.#driver.settle();
  }

  receive(received: Heard): void {
    this.#driver.receive(received);
  }

  close(): void {
    this.act((protocol, nowMs) => protocol.close(nowMs));
    this.#driver.stop();
  }
}
