/** PortTaker: a program that occupies plexo's port, and shares it with nobody. */
import type { Host } from "../epgm/lan.ts";
import { LineProgram } from "../line-program.ts";

const script = `
require("node:dgram").createSocket("udp4").bind(5560, () => console.log('{"event":"listening"}'));
`;

export class PortTaker extends LineProgram<{ readonly event: "listening" }> {
  #listens = false;

  constructor(host: Host) {
    super("the program that has the port", host.command([process.execPath, "-e", script]));
  }

  listening(): Promise<void> {
    return this.until("to listen", () => this.#listens);
  }

  protected override take(): void {
    this.#listens = true;
  }

  protected override facts(): readonly string[] {
    return [];
  }
}
