/** The settings of the EPGM programs, which are their only argument, as JSON. */
import { type EpgmNode, openEpgm } from "plexo/epgm";
import { say } from "./exchange.ts";

export interface EpgmSettings {
  /** The name of the sender in its messages. */
  readonly name: string;
  readonly interface: string;
  readonly group: string;
  readonly port: number;
  /** The rate of a sender, and the size of libzmq's windows, in kbit/s like ZMQ_RATE. */
  readonly kilobitsPerSecond: number;
  /** How long libzmq keeps sent packets, like ZMQ_RECOVERY_IVL. */
  readonly recoveryMs: number;
  /**
   * The number of parts in each message. With several senders, or with losses that are not repaired,
   * libzmq mixes the parts of messages that are longer than a packet (libzmq 4.3.4).
   */
  readonly partCount: 1 | 3;
  /** Whether one of the participants is foreign. */
  readonly foreign: boolean;
}

export function readSettings(): EpgmSettings {
  // "as": the cases write the argument.
  return JSON.parse(process.argv[2] ?? "") as EpgmSettings;
}

export function openNode(settings: EpgmSettings): Promise<EpgmNode> {
  return openEpgm(
    {
      interface: settings.interface,
      open: true,
      family: settings.group.includes(":") ? "IPv6" : "IPv4",
      port: settings.port,
      bitsPerSecond: settings.kilobitsPerSecond * 1_000,
    },
    sayFailure,
  );
}

export function sayFailure(error: Error): void {
  say("incident", { kind: "failed", message: error.message });
}
