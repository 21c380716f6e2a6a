/**
 * One program of a mesh: `member.js NAME URL`. It keeps a value, replies to requests, runs the commands
 * on its standard input, and prints the results as lines of JSON.
 */
import process from "node:process";
import { createInterface } from "node:readline";
import { Namespace, Neuron, openGanglion, Plexus, Question } from "plexo";
import { jsonCodec } from "plexo/json";

const [name, url] = process.argv.slice(2);
const type = (label, options = {}) =>
  new Neuron(label, new Namespace("dev.places"), jsonCodec(), options);
const [Hello, Numbered] = [type("Hello"), type("Numbered")];
const Status = type("Status", { keep: "name" });
const Who = new Question(type("Who"), type("Name"));
const print = (event, fields) => console.log(JSON.stringify({ event, ...fields }));

const mesh = await openGanglion(url);
const plexus = new Plexus({ name, ganglia: [mesh] });
plexus.on("incident", ({ kind, message }) => print("incident", { kind, message }));
/** By round, and then by sender: the indexes that have arrived. */
const arrived = {};
const note = ({ round, from, index }) => {
  if (from !== name) ((arrived[round] ??= {})[from] ??= []).push(index);
};
plexus.react(Hello, note);
plexus.react(Numbered, note);
plexus.answer(Who, () => name);

const commands = {
  identity: () => ({ id: mesh.instanceId, port: mesh.port }),
  peerCount: () => mesh.peerCount,
  arrived: ({ round }) => arrived[round] ?? {},
  hello: ({ round }) => plexus.transmit(Hello, { round, from: name, index: 0 }),
  keep: ({ round }) => plexus.transmit(Status, { name, round }),
  async send({ round, count, receivers, bytes = 0 }) {
    await mesh.ready(Numbered, { receivers });
    const padding = "x".repeat(bytes);
    for (let index = 0; index < count; index++)
      await plexus.transmit(Numbered, { round, from: name, index, padding });
  },
  async state() {
    const state = plexus.state(Status);
    const { isComplete } = await state.ready;
    const rounds = Object.fromEntries(
      [...state.entries()].map(({ key, value, isStale }) => [key, isStale ? "stale" : value.round]),
    );
    state.close();
    return { isComplete, rounds };
  },
  async askAll() {
    const names = [];
    for await (const { value, error } of plexus.askAll(Who, {})) names.push(value ?? error.message);
    return names.sort();
  },
  async askAllMs() {
    const startedMs = performance.now();
    await commands.askAll();
    return performance.now() - startedMs;
  },
};

// Before discovery has ended.
const [firstState, firstReplies] = [commands.state(), commands.askAll()];
commands.firstState = () => firstState;
commands.firstReplies = () => firstReplies;
await commands.keep({ round: 0 });

for await (const line of createInterface(process.stdin)) {
  const { number, command, ...options } = JSON.parse(line);
  Promise.resolve(commands[command](options)).then(
    (value) => print("result", { number, value }),
    (error) => print("result", { number, error: error.message }),
  );
}
await plexus.close();
