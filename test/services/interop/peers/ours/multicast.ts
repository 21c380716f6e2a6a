/** A node of the multicast ganglion that executes the commands on its standard input. */
import { type Neuron, openGanglion } from "plexo";
import { MulticastGanglion } from "plexo/multicast";
import { commandsOf, say } from "./exchange.ts";
import { stranger } from "./forms.ts";

/** The only argument, as JSON. */
export interface MulticastSettings {
  readonly name: string;
  /** The address of the interface to use. */
  readonly interface: string;
  readonly network: string;
  readonly port: number;
  readonly heartbeatIntervalMs: number;
  readonly open?: true;
  /** Replaces all settings but the name. */
  readonly url?: `multicast://${string}` | undefined;
}

export type MulticastCommand =
  | { readonly adapt: string }
  | { readonly type: string; readonly texts: readonly (number | string)[] };

// "as": the harness writes the options, and the ganglion checks them.
const { name, url, ...options } = JSON.parse(process.argv[2] ?? "") as MulticastSettings;
await using node = url === undefined ? new MulticastGanglion(options) : await openGanglion(url);
node.on("incident", ({ kind, reason, message }) => say("incident", { kind, reason, message }));
await node.opened;
let peerCount: number | undefined;
node.watch(sayPeers);
sayPeers();
say("listening");
for await (const command of commandsOf<MulticastCommand>()) {
  if ("adapt" in command) void adapt(command.adapt);
  else {
    const neuron = stranger(command.type);
    for (const text of command.texts) await node.transmit(neuron, `${name} ${text}`);
  }
}

function sayPeers(): void {
  if (node.peers.length === peerCount) return;
  peerCount = node.peers.length;
  say("peers", { count: peerCount });
}

async function adapt(type: string): Promise<void> {
  const neuron: Neuron<string> = stranger(type);
  const startedMs = performance.now();
  await node.react(neuron, (text) => say("arrived", { type, text })).ready;
  await node.adapt(neuron);
  const tookMs = Math.round(performance.now() - startedMs);
  const address = node.assignments.find(({ topic }) => topic === neuron.name)?.address;
  say("adapted", { type, tookMs, address });
}
