/**
 * Member: one program, started by `member.js SETTINGS`, which are JSON. It keeps values, which it changes
 * at random, and follows those of all others. It ends at the end of its input.
 */
import { openGanglion, Plexus } from "plexo";
import { Random } from "../../../src/testing/random.ts";
import { commandsOf, say } from "../../services/interop/peers/ours/exchange.ts";
import {
  type Command,
  keyCount,
  type Line,
  type MemberSettings,
  type Thing,
  ThingNeuron,
  type Values,
} from "./plan.ts";

const pauseMsMax = 200;
const withdrawnShare = 0.1;

// "as": the leader wrote the settings.
const { name, urls, seed } = JSON.parse(process.argv[2] ?? "") as MemberSettings;
const random = new Random(seed);
const tell = (line: Line): void => say(line.event, line);
const kept = new Map<string, number>();
let serial = 0;
let isWorking = false;
/** The last change, which may still wait for room. */
let changed: Promise<unknown> = Promise.resolve();

const plexus = new Plexus({ ganglia: await Promise.all(urls.map((url) => openGanglion(url))) });
plexus.on("incident", ({ kind, reason, message }) => {
  const isFault = kind === "reactant-failed" || reason === "malformed";
  if (isFault) tell({ event: "fault", message: `${kind}: ${message}` });
  else process.stderr.write(`${kind}: ${message}\n`);
});
// Over two bridges a message may overtake another, but none comes twice.
const heard = new Set<string>();
plexus.react(ThingNeuron, ({ sender, serial: number }) => {
  const message = `${sender} ${number}`;
  if (heard.has(message)) tell({ event: "fault", message: `${name} heard ${message} twice` });
  heard.add(message);
});
plexus.react(ThingNeuron, inOrder("a reactant with kept", 1), { kept: true });
const state = plexus.state(ThingNeuron);
// A value comes again when it becomes stale.
const takeChange = inOrder("a state", 0);
state.on("change", ({ value }) => value && takeChange(value));
void state.ready.then(
  (readiness) => tell({ event: "ready", ...readiness, living: livingValues() }),
  // It was closed before.
  () => {},
);
tell({ event: "listening" });
for await (const command of commandsOf<Command>()) await obey(command);
isWorking = false;
await plexus.close();

async function obey(command: Command): Promise<void> {
  switch (command.do) {
    case "work":
      isWorking = true;
      work();
      break;
    case "rest":
      isWorking = false;
      await changed;
      tell({ event: "rested" });
      break;
    case "show": {
      const own = [...kept].map(([key, number]) => `${name} ${key} ${number}`).sort();
      const { number } = command;
      tell({ event: "shown", number, kept: own, living: livingValues(), heardCount: heard.size });
      break;
    }
    default:
      command satisfies never;
  }
}

function work(): void {
  if (!isWorking) return;
  changed = change().catch((error: unknown) => tell({ event: "fault", message: String(error) }));
  void changed.then(() => setTimeout(work, random.between(0, pauseMsMax)));
}

async function change(): Promise<void> {
  const index = random.below(keyCount);
  // Half of the keys are used by everybody.
  const key = index % 2 === 0 ? `${index}` : `${name}/${index}`;
  if (random.chance(withdrawnShare)) {
    const isWithdrawn = plexus.withdraw(ThingNeuron, key);
    if (isWithdrawn !== kept.delete(key)) throw new Error(`withdraw returned ${isWithdrawn}`);
    return;
  }
  serial += 1;
  kept.set(key, serial);
  await plexus.transmit(ThingNeuron, { key, sender: name, serial });
}

function livingValues(): Values {
  const entries = [...state.keys()].flatMap((key) => state.all(key));
  return entries
    .filter(({ isStale }) => !isStale)
    .map(({ value }) => `${value.sender} ${value.key} ${value.serial}`)
    .sort();
}

/** Returns a reactant that reports an older value of a sender and key after a newer one. */
function inOrder(what: string, stepMin: 0 | 1): (thing: Thing) => void {
  const last = new Map<string, number>();
  const lastSenders = new Map<Thing["key"], string>();
  return ({ sender, key, serial: number }) => {
    // The current value comes again after an outdated one of another sender.
    const mayRepeat = lastSenders.get(key) !== sender;
    lastSenders.set(key, sender);
    const row = `${sender} ${key}`;
    const before = last.get(row) ?? 0;
    if (number < before + (mayRepeat ? 0 : stepMin)) {
      tell({ event: "fault", message: `${name}: ${what} got ${number} of ${row} after ${before}` });
    }
    last.set(row, Math.max(before, number));
  };
}
