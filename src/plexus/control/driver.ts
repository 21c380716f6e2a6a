/** Runs the protocol for kept values on a set of channels, with a real clock and timer. */
import type { Clock } from "../../io/clock.ts";
import { Drive } from "../../io/drive.ts";
import type { PlexusId } from "../../protocol/kept/message.ts";
import { type Heard, type KeptOutput, KeptTalk } from "../../protocol/kept/talk.ts";
import type { PlexusLine } from "../kept/plexus-line.ts";

export class Conversation {
  lines: readonly PlexusLine[] = [];
  readonly talk: KeptTalk<unknown>;
  readonly #drive: Drive<Heard, KeptOutput>;
  readonly #clock: Clock;

  constructor(id: PlexusId, clock: Clock, perform: (output: KeptOutput) => void) {
    this.#clock = clock;
    this.talk = new KeptTalk({ id, lines: () => this.lines });
    this.#drive = new Drive(this.talk, perform, clock);
    // Only connections keep the process alive.
    this.#drive.unref();
  }

  /** Calls the protocol, and then carries out its outputs. */
  act(action: (talk: KeptTalk<unknown>, nowMs: number) => void): void {
    action(this.talk, this.#clock.nowMs());
    this.#drive.settle();
  }

  receive(heard: Heard): void {
    this.#drive.receive(heard);
  }

  close(): void {
    this.act((talk, nowMs) => talk.close(nowMs));
    this.#drive.stop();
  }
}
