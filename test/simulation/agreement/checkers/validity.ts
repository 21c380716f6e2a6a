/**
 * G2, validity: the address in every record is in the network, and neither reserved nor skipped.
 * Somebody has proposed it for the type in the same epoch, unless a node of pyplexo holds it.
 */
import type { AddressSpace } from "../../../../src/protocol/consensus/address-space.ts";
import type { ControlMessage } from "../../../../src/protocol/consensus/messages/message.ts";
import type { AgreementOutput } from "../../../../src/protocol/consensus/output.ts";
import type { AgreementHost } from "../agreement-host.ts";
import { type Checker, Violation } from "./checker.ts";

export class ValidityChecker implements Checker {
  readonly name = "G2 validity";
  checkedCount = 0;
  readonly #space: AddressSpace;
  readonly #proposed = new Set<string>();

  constructor(space: AddressSpace) {
    this.#space = space;
  }

  sent(host: AgreementHost | undefined, message: ControlMessage): void {
    if (message.kind === "proposal") {
      this.#add(message.typeName, message.epoch, message.address, host === undefined);
    } else if (host === undefined && message.kind === "promise") {
      this.#add(message.typeName, message.epoch, message.address, true);
    } else if (host === undefined && message.kind === "assignment") {
      for (const { typeName, epoch, address, pyplexo } of message.records) {
        this.#add(typeName, epoch, address, pyplexo);
      }
    }
  }

  put(_host: AgreementHost, output: AgreementOutput): void {
    if (output.kind === "ballot" && output.step === "proposed") {
      this.#add(output.typeName, output.epoch, output.address, false);
    }
    if (output.kind !== "record") return;
    this.checkedCount += 1;
    const { typeName, epoch, address, pyplexo } = output.record;
    if (!this.#space.canLease(address)) {
      throw new Violation(this.name, `${typeName} is at ${address}, which no type may have`);
    }
    if (
      !this.#proposed.has(pyplexo ? `${typeName} ${address}` : `${typeName} ${epoch} ${address}`)
    ) {
      throw new Violation(
        this.name,
        `${typeName} is at ${address} in epoch ${epoch}, which nobody has proposed`,
      );
    }
  }

  #add(typeName: string, epoch: bigint, address: number | undefined, mayBePyplexo: boolean): void {
    if (address === undefined) return;
    this.#proposed.add(`${typeName} ${epoch} ${address}`);
    if (mayBePyplexo) this.#proposed.add(`${typeName} ${address}`);
  }
}
