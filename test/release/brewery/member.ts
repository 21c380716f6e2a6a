/** Member: one of the brewery's own programs. Its argument is a `Launch`, which names its role. */
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { Neuron, NoAnswerError, openGanglion, Plexus } from "plexo";
import { type Client, connect } from "plexo/client";
import { FailSafe, Reading, SetFlag } from "plexo/mqtt";
import { fileStore } from "plexo/store";
import { SimNetwork } from "plexo/testing";
import {
  absentItem,
  type Item,
  type Kind,
  nowMs,
  type Reports,
  readingItem,
  readingLimitMs,
  restMs,
  typeOfTopic,
} from "./history.ts";
import { host } from "./host.ts";
import type { Launch } from "./places.ts";
import type { Message } from "./types.ts";
import * as types from "./types.ts";
import { roleOf } from "./versions.ts";

/** What a plexus and a client have in common. */
type Calls = Pick<
  Client,
  "transmit" | "withdraw" | "react" | "state" | "ask" | "answer" | "on" | "close"
>;

const { name, place, version, url, server, clients, store, valueMax, seed } = JSON.parse(
  process.argv[2],
) as Launch;
// A copy of this folder runs with the previous release, so it cannot import `Random` from src.
const { random } = new SimNetwork({ seed, perform() {} });
let serialCount = 0;
/** True if messages were dropped since the last flush. The next one may reject for them, however late. */
let hasUnflushedLoss = false;
const node: Calls = server === undefined ? await openPlexus() : openClient();
node.on("incident", ({ kind, message, topic, count = 1 }) => {
  const type = topic && typeOfTopic(topic);
  if (kind === "dropped") hasUnflushedLoss = true;
  report("incident", { kind, message, type, lostCount: kind === "dropped" ? count : 0 });
});
const terminated = new Promise((resolve) => process.once("SIGTERM", resolve));
const keepAlive = setInterval(() => {}, 60_000);
console.log("up");

/** A program closes when the function of its role resolves. */
const roles: Record<string, () => Promise<unknown>> = {
  controller,
  tank: () => tank(place.slice(-1).toUpperCase()),
  sensor: () => tank("C"),
  pump,
  thermostat,
  panel,
  visitor,
  job,
};
await roles[roleOf(place)]();
host.isResting = true;
await node.close().catch((cause: unknown) => {
  // A client that closes during an outage has reported its losses as incidents.
  if (server === undefined) throw cause;
});
clearInterval(keepAlive);

async function openPlexus(): Promise<Plexus> {
  const ganglia = [await openGanglion(url)];
  return new Plexus({ name, ganglia, store: store ? fileStore(store) : undefined });
}

function openClient(): Client {
  const token = readFileSync(clients.tokenFile, "utf8");
  return connect(`ws://127.0.0.1:${clients.port}`, { name, token });
}

/** Keeps the set-points in its store. The second controller uses that type only in a handler. */
function controller() {
  const SetPoint = types.setPointUpTo(valueMax);
  const sendSetPoint = (key: string, value: number, note?: string) => {
    const facts = { unit: "°C", isUnusable: note !== undefined };
    return send(SetPoint, { tank: key, value: Math.min(value, valueMax ?? 99), note }, facts);
  };
  if (place === "controller-a") {
    const restored = [...node.state(SetPoint).entries()];
    report("restored", { serials: restored.map(({ value }) => value.serial) });
  }
  if (place !== "controller-b") {
    void watch(SetPoint, { unit: "°C" });
    report("serves", { type: "SetPoint" });
  }
  let adjustCount = 0;
  let trial: string | undefined;
  handle(types.Adjust, async ({ tank: key, value }) => {
    adjustCount += 1;
    // No transport of the brewery carries a message with this note.
    await sendSetPoint(key, value, adjustCount % 8 === 3 ? "x".repeat(100_000) : undefined);
    report("serves", { type: "SetPoint" });
    // After a restart, only the store has this value.
    if (name.endsWith("#1") && adjustCount === 1) await sendSetPoint(`${place}-first`, 12);
    if (place !== "controller-b") return;
    if (adjustCount % 4 === 1) await withdraw(SetPoint, "trial", trial);
    if (adjustCount % 4 === 3) trial = await sendSetPoint("trial", value);
  });
  handle(types.Dose);
  if (place === "controller-a") handle(types.Rinse);
  return terminated;
}

/**
 * The version `jams` has a valve position that the readers lack, `psi` has another unit, and `moved` has
 * other field numbers.
 */
async function tank(key: string) {
  const own = { tank: key };
  const positions = version === "jams" ? ["open", "closed", "jammed"] : ["open", "closed"];
  const unit = version === "psi" ? "psi" : "bar";
  const [Valve, Pressure] = [types.valveWith(positions), types.pressureIn(unit)];
  const reading = () => ({ ...own, value: (1 + random.below(200)) / 2 });
  // A jam lasts, so that a reader that ignores it shows the old position for too long.
  const cycle = version === "jams" ? ["open", "jammed", "jammed", "jammed"] : positions;
  repeat(3_000, (count) => {
    const value = cycle[count % cycle.length];
    return send(Valve, { ...own, value }, { isUnusable: value === "jammed" });
  });
  const drain = `${own.tank}-drain`;
  let drainSerial: string | undefined;
  repeat(4_000, async (count) => {
    if (count % 4 === 0) drainSerial = await send(Valve, { tank: drain, value: "open" });
    if (count % 4 === 1) await withdraw(Valve, drain, drainSerial);
  });
  repeat(3_000, () => send(Pressure, reading(), { unit, hasOtherMeaning: unit !== "bar" }));
  repeat(600, () => send(types.Bubble, reading()));
  repeat(4_000, () => send(types.Level, reading()));
  const Heat = await types.heat(version === "moved");
  const heat = () => ({ ...reading(), $typeName: "dev.brewery.Heat", target: 200 });
  repeat(3_000, () => send(Heat, heat(), { hasOtherMeaning: version === "moved" }));
  return terminated;
}

function pump() {
  handle(types.Pump);
  return terminated;
}

/** The tank is always too warm, so the chiller runs while the reading is fresh. */
function thermostat() {
  const onChange = (status: object) =>
    report("incident", { message: JSON.stringify(status), lostCount: 0 });
  const chiller = new FailSafe(node as Plexus, SetFlag, {
    entity: "switch/chiller",
    fallback: false,
    restMs,
    onChange,
  });
  const readings = node.state(Reading);
  const control = () => chiller.set(readings.entry("sensor/thermometer-a")?.isStale === false);
  const timer = setInterval(() => void control(), 500);
  return terminated.then(() => clearInterval(timer));
}

/** Reads all state once. A typed reader takes each value to be in the unit of its own schema. */
async function visitor() {
  const Heat = await types.heat();
  return Promise.all([
    watch(types.setPointUpTo(), { unit: "°C" }),
    watch(types.valveWith(["open", "closed"])),
    watch(types.pressureIn("bar"), { unit: "bar" }),
    watch(types.Gravity, { unit: "°P" }),
    watch(types.Level),
    watch(Heat),
    watch(Reading),
  ]);
}

/** Shows all state, and sends requests. */
async function panel() {
  void visitor();
  reactTo(types.pressureIn("bar"));
  const { typeName, namespace, codec } = Reading;
  const options = {
    keep: ({ entity }: { entity: string }) => entity,
    staleAfterMs: readingLimitMs,
  };
  void watch(new Neuron(typeName, namespace, codec, options), { limitMs: options.staleAfterMs });
  node.react(types.Bubble, (message) => report("received", itemOf("Bubble", message)));
  report("subscribes", { type: "Bubble" });
  repeat(6_000, () => ask(types.Adjust));
  repeat(1_500, () => ask(types.Dose));
  repeat(1_000, () => ask(types.Rinse));
  repeat(1_000, () => ask(types.Pump));
  reactTo(await types.heat());
  return terminated;
}

/** Sends three samples, as from cron. Nobody can decode them without its schema. */
async function job() {
  const { avroCodec } = await import("plexo/avro");
  const columns = { tank: "string", value: random.pick(["int", "double"]), serial: "string" };
  const fields = Object.entries(columns).map(([field, type]) => ({ name: field, type }));
  const codec = avroCodec<Message>({ type: "record", name: "Sample", fields });
  const Sample = new Neuron("Sample", types.brewery, codec);
  // Over pub/sub, the logger must connect first.
  if (url.startsWith("pubsub:")) await sleep(5_000);
  for (const value of [1, 2, 3]) {
    await send(Sample, { tank: "A", value });
    await sleep(300);
  }
}

function report<K extends Kind>(kind: K, fields: Reports[K]): void {
  process.send?.({ kind, fields, atMs: nowMs() }, () => {});
}

/** Calls `act` now, and then about every `periodMs` until the brewery rests. */
function repeat(periodMs: number, act: (count: number) => unknown, count = 0): void {
  if (host.isResting) return;
  act(count);
  const waitMs = random.between(periodMs / 2, periodMs * 1.5);
  setTimeout(() => repeat(periodMs, act, count + 1), waitMs).unref();
}

function itemOf(type: string, message: unknown): Item {
  const { tank: key, serial, value } = message as Message<unknown>;
  return type === "Reading" ? readingItem(message as never) : { type, key, serial, value };
}

/** @returns The serial of the value. */
async function send<T>(neuron: Neuron<T>, content: Omit<T, "serial">, facts = {}) {
  const serial = `${name}/${++serialCount}`;
  const message = { ...content, serial } as T;
  report("sent", { ...itemOf(neuron.typeName, message), ...facts, clockMs: Date.now() });
  const sending = node.transmit(neuron, message).then(() => undefined, String);
  report("settled", { serial, error: await sending });
  return serial;
}

/** @param withdraws The serial of the key's value, if this run has sent one. */
async function withdraw<T>(neuron: Neuron<T>, key: string, withdraws: string | undefined) {
  const serial = `${name}/${++serialCount}`;
  const item = { type: neuron.typeName, key, serial, value: undefined };
  report("sent", { ...item, isWithdrawal: true, withdraws, clockMs: Date.now() });
  node.withdraw(neuron, key);
  // Only then is the deletion of a durable value on disk. Without that, it stays unconfirmed.
  const hadLoss = hasUnflushedLoss;
  let isFlushed = await flush();
  // A loss during the first flush may be the withdrawal itself, which a second flush would hide.
  if (!isFlushed && hadLoss && !hasUnflushedLoss) isFlushed = await flush();
  if (isFlushed) report("settled", { serial });
}

/** @returns False if messages may be lost. */
function flush(): Promise<boolean> {
  hasUnflushedLoss = false;
  const flushing = node instanceof Plexus ? node.flush() : Promise.resolve();
  return flushing.then(
    () => true,
    () => false,
  );
}

/** Opens a state, and reports all that it shows. Resolves when it is ready. */
async function watch<T>(
  neuron: Neuron<T>,
  { unit, limitMs }: { unit?: string; limitMs?: number } = {},
) {
  const type = neuron.typeName;
  const view = limitMs === undefined ? type : `${type} with staleAfterMs`;
  const [openedMs, state] = [nowMs(), node.state(neuron)];
  report("watches", { type, view, reader: "state" });
  const last = new Map<string, unknown>();
  const look = (): void => {
    for (const key of new Set([...state.keys(), ...last.keys()])) {
      const entry = state.entry(key);
      if (entry === last.get(key)) continue;
      last.set(key, entry);
      const facts = { isFresh: entry?.isStale === false, senderName: entry?.senderName, limitMs };
      report("shown", {
        ...(entry ? { unit, ...itemOf(type, entry.value) } : absentItem(type, key)),
        ...facts,
        key,
        view,
        why: entry?.stale?.reason,
      });
    }
  };
  look();
  state.on("change", look);
  // A sender's name can arrive without a change.
  setInterval(look, 1_000).unref();
  const readiness = await state.ready.catch(() => undefined);
  if (readiness) report("ready", { type, openedMs, ...readiness, keys: [...state.keys()] });
}

function reactTo<T>(neuron: Neuron<T>): void {
  node.react(neuron, (message) => report("handled", itemOf(neuron.typeName, message)));
}

function handle(question: typeof types.Dose, act?: (request: Message) => Promise<void>): void {
  node.answer(question, async (request) => {
    report("ran", { serial: request.serial });
    await act?.(request);
    return request;
  });
  report("answers", { type: question.asked.typeName });
}

async function ask(question: typeof types.Dose) {
  const serial = `${name}/${++serialCount}`;
  const request = { tank: random.pick(["A", "B", "C"]), serial, value: random.below(60) };
  const timeoutMs = random.pick([1_000, 2_500, 15_000]);
  const signal = random.onceIn(3) ? AbortSignal.timeout(random.below(1_500)) : undefined;
  report("asked", { type: question.asked.typeName, serial, timeoutMs });
  const result: unknown = await node
    .ask(question, request, { timeoutMs, signal })
    .catch((error: unknown) => error);
  let outcome = (result as Message).serial === serial ? "replied" : "wrong-reply";
  if (result instanceof Error) outcome = result === signal?.reason ? "cancelled" : "error";
  report("ended", { serial, outcome: result instanceof NoAnswerError ? result.reason : outcome });
}
