/** Every reader of a network takes the same value for current as a state, whenever it has started. */
import { readFile } from "node:fs/promises";
import { resolve } from "node:path";
import { Namespace, Neuron, type Plexus, type PlexusOptions, type StateEntry } from "plexo";
import { connect } from "plexo/client";
import { jsonCodec } from "plexo/json";
import { PairGanglion } from "plexo/pair";
import { exportTables, openRecording, play, record } from "plexo/record";
import { expect, onTestFinished, test, vi } from "vitest";
import { RunningCommand } from "../../support/cli/command.ts";
import { startServe } from "../../support/console/running-serve.ts";
import { endWithUs } from "../../support/end-with-us.ts";
import { memoryStore } from "../../support/memory-store.ts";
import { addressOf, anyPort } from "../../support/pubsub-nodes.ts";
import { temporaryPath } from "../../support/recording-files.ts";
import { Relay } from "../../support/relay.ts";
import { quietPlexus } from "../../support/wired.ts";

interface Setting {
  readonly tank: string;
  readonly celsius: number;
}

const cellar = new Namespace("dev.cellar");
const Reading = new Neuron("Reading", cellar, jsonCodec<Setting>(), { keep: "tank" });
const SetPoint = new Neuron("SetPoint", cellar, jsonCodec<Setting>(), {
  keep: "tank",
  durable: true,
});
/** Each check replays and exports the recording twice. */
const rarely = { interval: 400 };

function textOf(celsius: unknown, isStale: boolean): string {
  return `${String(celsius)}${isStale ? " stale" : ""}`;
}

function entryText(entry: StateEntry<Setting> | undefined): string {
  return entry === undefined ? "none" : textOf(entry.value.celsius, entry.isStale);
}

/** Programs and readers, each with a connection of its own to a hub. */
class Site {
  readonly neuron: Neuron<Setting>;
  readonly #hub = quietPlexus({ visibility: "hidden" });

  constructor(neuron: Neuron<Setting>) {
    this.neuron = neuron;
  }

  async openPort(): Promise<{ relay: Relay; url: string }> {
    await this.#hub.adapt(">");
    const [bound, relay] = [new PairGanglion({ bind: anyPort }), await Relay.open()];
    onTestFinished(() => relay.close());
    this.#hub.infuse(bound);
    await bound.opened;
    relay.target = addressOf(bound);
    return { relay, url: `pair://127.0.0.1:${relay.address.port}` };
  }

  async connect(options: PlexusOptions): Promise<{ plexus: Plexus; relay: Relay }> {
    const { relay } = await this.openPort();
    const plexus = quietPlexus({
      ...options,
      ganglia: [new PairGanglion({ connect: relay.address })],
    });
    return { plexus, relay };
  }

  async start(name: string, store = memoryStore()) {
    const { plexus, relay } = await this.connect({ name, ...(this.neuron.isDurable && { store }) });
    const set = (celsius: number) => plexus.transmit(this.neuron, { tank: "A", celsius });
    return { plexus, relay, store, set, withdraw: () => plexus.withdraw(this.neuron, "A") };
  }
}

/** The values that a log of lines or rows has for each sender, oldest first. */
class Log {
  #values: { sender: string; celsius: unknown; isStale: boolean; hasClosed?: boolean }[] = [];

  set(sender: string, celsius: unknown, olderThan: string | undefined): void {
    // A sender's first value also ends those of closed senders; see docs/protocols/monitor.md.
    if (olderThan === undefined && !this.#values.some((each) => each.sender === sender)) {
      this.#values = this.#values.filter(({ hasClosed }) => hasClosed !== true);
    }
    this.setStatus(sender, "withdrawn");
    this.#values.push({ sender, celsius, isStale: false });
    if (olderThan !== undefined) this.move(sender, olderThan);
  }

  move(sender: string, olderThan: string): void {
    const moved = this.#values.filter((each) => each.sender === sender);
    this.setStatus(sender, "withdrawn");
    this.#values.splice(
      this.#values.findIndex((each) => each.sender === olderThan),
      0,
      ...moved,
    );
  }

  setStatus(sender: string, status: string): void {
    if (status === "withdrawn" || status === "superseded") {
      this.#values = this.#values.filter((it) => it.sender !== sender);
    }
    for (const each of this.#values.filter((it) => it.sender === sender)) {
      each.isStale = status !== "fresh";
      each.hasClosed = status.includes("closed");
    }
  }

  /** By the table in docs/kept.md. @param senderCount A value that is still missing may change it. */
  current({ isDurable }: Neuron<Setting>, senderCount: number): string {
    if (this.#values.length < senderCount) return "incomplete";
    const fresh = isDurable ? undefined : this.#values.findLast(({ isStale }) => !isStale);
    const value = fresh ?? this.#values.at(-1);
    return value === undefined ? "none" : textOf(value.celsius, value.isStale);
  }
}

function logOfEcho(lines: readonly string[]): Log {
  const log = new Log();
  for (const line of lines) {
    const { id, sender = id.split("-")[0], event, value, stale, olderThan } = JSON.parse(line);
    if (event === undefined) log.set(sender, value.celsius, olderThan);
    else if (olderThan !== undefined) log.move(sender, olderThan);
    log.setStatus(sender, stale?.reason ?? event ?? "fresh");
  }
  return log;
}

function logOfExport(csv: string): Log {
  const log = new Log();
  const cellsOf = (row: string) =>
    row.split(/,(?! )/).map((cell) => cell.replaceAll('"', "").trim());
  const [headings = [], ...rows] = csv.trim().split("\n").map(cellsOf);
  for (const row of rows) {
    const [sender, note, celsius] = ["sender", "note", "celsius"].map(
      (heading) => row[headings.indexOf(heading)] ?? "",
    );
    const olderThan = /older than (.*)/.exec(note)?.[1];
    if (celsius !== "") log.set(sender, celsius, olderThan);
    else if (olderThan !== undefined) log.move(sender, olderThan);
    else log.setStatus(sender, note);
  }
  return log;
}

/** @returns A function that gives the current value of each reader. */
async function startReaders(site: Site) {
  const { neuron } = site;
  const { name: topic } = neuron;
  const state = (await site.connect({ name: "thermostat" })).plexus.state(neuron);
  const path = await temporaryPath();
  const { plexus: logger } = await site.connect({ watches: "messages", visibility: "hidden" });
  const recorder = await record(logger, { path, topics: [topic] });
  onTestFinished(() => recorder.close());
  const echoArguments = ["echo", topic, "--events", "--via", (await site.openPort()).url];
  const echo = new RunningCommand([resolve("dist/cli/main.js"), ...echoArguments], {});
  endWithUs(echo.child);
  onTestFinished(() => void echo.child.kill("SIGKILL"));
  const serve = await startServe([(await site.openPort()).url]);
  const client = connect(serve.socketUrl, { token: serve.token });
  onTestFinished(() => client.close());
  const [ofClient, ofKey] = [client.state(neuron), client.state(neuron, { keys: ["A"] })];
  await state.ready;

  const replay = async (fromMs?: number): Promise<string[]> => {
    const plexus = quietPlexus();
    const early = plexus.state(neuron);
    await early.ready;
    await using recording = await openRecording(path);
    await play(recording, plexus, { speed: Infinity, fromMs });
    const texts = [entryText(early.entry("A"))];
    early.close();
    const late = plexus.state(neuron);
    await late.ready;
    texts.push(entryText(late.entry("A")));
    await plexus.close();
    return texts;
  };
  const exported = async (fromMs?: number): Promise<string> => {
    await using recording = await openRecording(path);
    let hasMessages = false;
    for await (const { kind } of recording.events({ fromMs })) hasMessages ||= kind === "message";
    if (!hasMessages) return "none";
    await exportTables(recording, { path: `${path}.csv`, overwrite: true, fromMs });
    return logOfExport(await readFile(`${path}.csv`, "utf8")).current(
      neuron,
      state.all("A").length,
    );
  };
  return async () => {
    const [row] = await serve.call("rows", { rows: [{ topic, key: "A" }] });
    const [served] = (await serve.json(`/state/${topic}`)).entries ?? [];
    const [replayed, afterReplay] = await replay();
    return {
      state: entryText(state.entry("A")),
      console:
        row.tone === "note" ? "none" : textOf(/\d+/.exec(row.text)?.[0], row.tone === "stale"),
      gateway: entryText(served),
      client: entryText(ofClient.entry("A")),
      clientWithKeys: entryText(ofKey.entry("A")),
      echo: logOfEcho(echo.stdout.lines).current(neuron, state.all("A").length),
      replayed,
      afterReplay,
      replayedFromEnd: (await replay(Date.now()))[0],
      exported: await exported(),
      exportedFromEnd: await exported(Date.now()),
    };
  };
}

/** Waits until all running readers have this value. */
type Agree = (expected: string) => Promise<void>;

async function twoPublishers(site: Site, agree: Agree) {
  const [panel, schedule] = [await site.start("panel"), await site.start("schedule")];
  await schedule.set(20);
  await agree("20");
  await panel.set(4);
  await agree("4");
  return { older: schedule, newer: panel };
}

const cases: readonly {
  readonly name: string;
  readonly neuron: Neuron<Setting>;
  readonly run: (site: Site, agree: Agree, addReaders: () => Promise<unknown>) => Promise<unknown>;
  /** What early and late readers have in the end. */
  readonly expected: string;
}[] = [
  { name: "two publishers", neuron: Reading, run: twoPublishers, expected: "4" },
  {
    name: "the older snapshot arrives last",
    neuron: Reading,
    async run(site, agree, addReaders) {
      const { older } = await twoPublishers(site, agree);
      older.relay.stall();
      await addReaders();
      await agree("4");
      older.relay.resume();
    },
    expected: "4",
  },
  {
    name: "the first message is delayed",
    neuron: Reading,
    async run(site, agree) {
      const { older, newer } = await twoPublishers(site, agree);
      older.relay.stall();
      await older.set(21);
      await newer.set(5);
      await agree("5");
      older.relay.resume();
      // The delayed value is the next in line.
      newer.withdraw();
      await agree("21");
      older.relay.stall();
      await older.set(22);
      await newer.set(6);
      await agree("6");
      older.relay.resume();
    },
    expected: "6",
  },
  {
    name: "the newer publisher closes",
    neuron: Reading,
    run: async (site, agree) => (await twoPublishers(site, agree)).newer.plexus.close(),
    expected: "20",
  },
  {
    name: "the newer value is withdrawn",
    neuron: SetPoint,
    run: async (site, agree) => (await twoPublishers(site, agree)).newer.withdraw(),
    expected: "20",
  },
  {
    name: "a replaced value is withdrawn, and then the newer one",
    neuron: SetPoint,
    async run(site, agree) {
      const { older, newer } = await twoPublishers(site, agree);
      older.withdraw();
      await older.plexus.flush();
      await agree("4");
      newer.withdraw();
    },
    expected: "none",
  },
  {
    name: "a marked value is current again when the newer one is withdrawn",
    neuron: Reading,
    async run(site, agree) {
      const [panel, schedule] = [await site.start("panel"), await site.start("schedule")];
      await schedule.set(20);
      schedule.plexus.markStale(site.neuron, "A");
      await agree("20 stale");
      await panel.set(4);
      await agree("4");
      panel.withdraw();
    },
    expected: "20 stale",
  },
  {
    name: "a publisher that has withdrawn before replaces a closed one, and withdraws again",
    neuron: Reading,
    async run(site, agree) {
      const [panel, schedule] = [await site.start("panel"), await site.start("schedule")];
      await panel.set(1);
      await agree("1");
      panel.withdraw();
      await schedule.set(20);
      await agree("20");
      await schedule.plexus.close();
      await agree("20 stale");
      await panel.set(4);
      await agree("4");
      panel.withdraw();
    },
    expected: "none",
  },
  {
    name: "the clock of the second publisher is an hour behind",
    neuron: Reading,
    async run(site, agree) {
      const [panel, schedule] = [await site.start("panel"), await site.start("schedule")];
      await schedule.set(20);
      await agree("20");
      const clock = vi.spyOn(Date, "now").mockReturnValue(Date.now() - 3_600_000);
      const sent = panel.set(4);
      clock.mockRestore();
      await sent;
    },
    expected: "4",
  },
  {
    name: "a durable publisher restarts with an older value",
    neuron: SetPoint,
    async run(site, agree) {
      const [panel, schedule] = [await site.start("panel"), await site.start("schedule")];
      await schedule.set(20);
      await agree("20");
      await schedule.plexus.close();
      await agree("20 stale");
      await panel.set(4);
      await agree("4");
      await site.start("schedule", schedule.store);
    },
    expected: "4",
  },
];

test.each(cases)("$name", async ({ neuron, run, expected }) => {
  const site = new Site(neuron);
  const running = [await startReaders(site)];
  const agree: Agree = async (text) => {
    for (const read of running) {
      const dissenters = async () => Object.entries(await read()).filter(([, it]) => it !== text);
      await expect.poll(dissenters, rarely).toEqual([]);
    }
  };
  const addReaders = async () => running.push(await startReaders(site));
  await run(site, agree, addReaders);
  await addReaders();
  await agree(expected);
});
