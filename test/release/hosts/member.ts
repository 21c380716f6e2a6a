/**
 * Member: one process of the network, started by `member.js SETTINGS`, which are JSON. It listens to
 * all types, sends some of them as the commands on its standard input say, and prints what it observes.
 * It ends at the end of its input.
 */
import { createHash } from "node:crypto";
import { MulticastGanglion } from "plexo/multicast";
import { commandsOf, say } from "../../services/interop/peers/ours/exchange.ts";
import {
  type Command,
  type Line,
  type MemberSettings,
  type Numbered,
  neuronOf,
  type Row,
  types,
  typesSentBy,
} from "./plan.ts";
import { Tally } from "./tally.ts";

/** The time between two rounds of messages. */
const roundMs = 500;

/** The minimum time between two reports of a changed view. */
const stateMs = 50;

/** After this time of waiting for missing messages, the member prints which ones are missing. */
const behindMs = 5_000;

// "as": the leader wrote the settings.
const settings = JSON.parse(process.argv[2] ?? "") as MemberSettings;
const { name: sender, number } = settings;
const tell = (line: Line): void => say(line.event, line);
const tally = new Tally((message) => tell({ event: "fault", message }));
const sent = [...typesSentBy(number)];
const epochs = new Map<string, bigint>();
const rounds = new Map<string, number>();
let looksAgain: (() => void) | undefined;
let isTellingState = false;
let sending: NodeJS.Timeout | undefined;
let phase = "";

const node = new MulticastGanglion({ interface: settings.interface, open: true });
tell({ event: "begun", atMs: Date.now() });
node.on("incident", ({ kind, message }) => process.stderr.write(`${kind}: ${message}\n`));
node.watch(stateChanged);
for (const type of types) listen(type);
const [first = ""] = sent;
void node.transmit(neuronOf(first), { sender, phase: "start", index: 0 });
for await (const command of commandsOf<Command>()) await obey(command);
clearInterval(sending);
await node.close();

async function obey(command: Command): Promise<void> {
  switch (command.do) {
    case "use":
      for (const type of command.types) listen(type);
      sent.push(...command.sends);
      break;
    case "send":
      await readyFor(command.receivers);
      phase = command.phase;
      rounds.set(phase, 0);
      sendRound();
      sending = setInterval(sendRound, roundMs);
      tell({ event: "sending", phase });
      break;
    case "stop": {
      clearInterval(sending);
      const count = rounds.get(phase) ?? 0;
      tell({ event: "sent", phase, rows: sent.map((type): Row => ({ sender, type, count })) });
      break;
    }
    case "expect":
      expectRows(command.phase, command.rows);
      break;
    case "measure":
      globalThis.gc?.();
      tell({
        event: "measured",
        heapBytes: process.memoryUsage().heapUsed,
      });
      break;
    default:
      command satisfies never;
  }
}

async function readyFor(receivers: number): Promise<void> {
  await Promise.all(sent.map((type) => node.ready(neuronOf(type), { receivers })));
}

function listen(type: string): void {
  node.react(neuronOf(type), (message) => take(type, message));
}

function take(type: string, message: Numbered): void {
  if (message.phase === "start") {
    tell({ event: "first", sender: message.sender, atMs: Date.now() });
    return;
  }
  tally.take(type, message);
  looksAgain?.();
}

function sendRound(): void {
  const index = rounds.get(phase) ?? 0;
  rounds.set(phase, index + 1);
  for (const type of sent) void node.transmit(neuronOf(type), { sender, phase, index });
}

function expectRows(expected: string, rows: readonly Row[]): void {
  const timer = setInterval(
    () => tell({ event: "behind", missing: tally.missing(expected, rows) }),
    behindMs,
  );
  looksAgain = () => {
    if (tally.missing(expected, rows) !== "") return;
    clearInterval(timer);
    looksAgain = undefined;
    tell({ event: "complete", phase: expected });
  };
  looksAgain();
}

function stateChanged(): void {
  if (isTellingState) return;
  isTellingState = true;
  setTimeout(tellState, stateMs);
}

function tellState(): void {
  isTellingState = false;
  const map: string[] = [];
  for (const { topic, address, epoch } of node.assignments) {
    const before = epochs.get(topic);
    if (before !== undefined && epoch > before) tell({ event: "moved", topic, atMs: Date.now() });
    epochs.set(topic, epoch);
    map.push(`${topic} ${address} ${epoch}`);
  }
  const peers = node.peers.filter(({ voter }) => voter).length;
  const digest = createHash("sha256").update(map.sort().join()).digest("hex").slice(0, 8);
  tell({ event: "state", peers, types: map.length, map: digest });
}
