/** Checker: observes a run, and reports if a certain guarantee is broken. */
import type { ControlMessage } from "../../../../src/protocol/consensus/messages/message.ts";
import type { AgreementOutput } from "../../../../src/protocol/consensus/output.ts";
import type { AgreementHost } from "../agreement-host.ts";

export interface Checker {
  /** The name of the guarantee in docs/protocols/consensus.md. */
  readonly name: string;
  /** How often there was something to check. */
  readonly checkedCount: number;
  used?(host: AgreementHost, typeName: string, nowMs: number): void;
  /** Called for each sent message. `host` is undefined for nodes of pyplexo and for a forger. */
  sent?(host: AgreementHost | undefined, message: ControlMessage, nowMs: number): void;
  /** Called for every other output of the agreement on a host. */
  put?(host: AgreementHost, output: AgreementOutput, nowMs: number): void;
  /** Called at the end of the run. */
  ended?(nowMs: number): void;
}

/** A broken guarantee. */
export class Violation extends Error {
  readonly guarantee: string;

  constructor(guarantee: string, message: string) {
    super(`${guarantee}: ${message}`);
    this.guarantee = guarantee;
  }
}
