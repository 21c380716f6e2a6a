/**
 * One program of a mesh: `member.js NAME URL`. It keeps a value, replies to requests, runs the commands
 * on its standard input, and prints the results as lines of JSON.
 */
import process from "node:process";
import { Namespace, Neuron, openGanglion, Plexus, Question } from "plexo";
import { jsonCodec } from "plexo/json";
import { commandsOf, say } from "../../services/interop/peers/ours/exchange.ts";

/** Each command uses some of these. */
interface Options {
  readonly round: number;
  readonly count: number;
  readonly receivers: number;
  readonly bytes?: number;
}

interface Numbered {
  readonly round: number;
  readonly from: string;
  readonly index: number;
  readonly padding?: string;
}

const [name = "", url = ""] = process.argv.slice(2);
const places = new Namespace("dev.places");
const Numbered = new Neuron("Numbered", places, jsonCodec<Numbered>());
const Status = new Neuron("Status", places, jsonCodec<{ name: string; round: number }>(), {
  keep: "name",
});
const Who = new Question(
  new Neuron("Who", places, jsonCodec<object>()),
  new Neuron("Name", places, jsonCodec<string>()),
);

const mesh = await openGanglion(url as `mesh://${string}`);
const plexus = new Plexus({ name, ganglia: [mesh] });
plexus.on("incident", ({ kind, message }) => say("incident", { kind, message }));
/** By round, and then by sender: the indexes that have arrived. */
const arrived: Record<number, Record<string, number[]>> = {};
plexus.react(Numbered, ({ round, from, index }) => {
  if (from !== name) ((arrived[round] ??= {})[from] ??= []).push(index);
});
plexus.answer(Who, () => name);

async function readState(): Promise<object> {
  const state = plexus.state(Status);
  const { isComplete } = await state.ready;
  const rounds: Record<string, number | "stale"> = {};
  for (const { value, isStale } of state.entries())
    rounds[value.name] = isStale ? "stale" : value.round;
  state.close();
  return { isComplete, rounds };
}

async function askAll(): Promise<string[]> {
  const replies: string[] = [];
  for await (const { value, error } of plexus.askAll(Who, {})) replies.push(value ?? String(error));
  return replies.sort();
}

// Before discovery has ended. While 30 programs start on two cores, the request may time out.
const [firstState, firstReplies] = [readState(), askAll().catch(String)];
await plexus.transmit(Status, { name, round: 0 });

const commands = {
  firstState: () => firstState,
  firstReplies: () => firstReplies,
  state: readState,
  askAll,
  flush: () => mesh.flush().then(() => "flushed", String),
  peerCount: () => mesh.peerCount,
  arrived: ({ round }) => arrived[round] ?? {},
  hello: ({ round }) => plexus.transmit(Numbered, { round, from: name, index: 0 }),
  keep: ({ round }) => plexus.transmit(Status, { name, round }),
  async send({ round, count, receivers, bytes = 0 }) {
    await mesh.ready(Numbered, { receivers });
    const padding = "x".repeat(bytes);
    for (let index = 0; index < count; index++)
      await plexus.transmit(Numbered, { round, from: name, index, padding });
  },
  async askAllMs() {
    const startedMs = performance.now();
    await askAll();
    return performance.now() - startedMs;
  },
} satisfies Record<string, (options: Options) => unknown>;

export type Command = keyof typeof commands;

for await (const each of commandsOf<Options & { command: Command }>()) {
  const value: unknown = await commands[each.command](each);
  say("result", { value });
}
await plexus.close();
