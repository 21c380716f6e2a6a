/** Old and new programs meet in every way, for each ordinary change of a type. */

import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  type Incident,
  Namespace,
  Neuron,
  type NeuronOptions,
  openGanglion,
  Plexus,
  type PlexusOptions,
  Question,
  type Schema,
  stringCodec,
} from "plexo";
import { explain, Network } from "plexo/network";
import { loadSchema } from "plexo/schemas";
import { fileStore } from "plexo/store";
import { afterAll, beforeAll, describe, expect, inject, test, vi } from "vitest";
import { TestShell } from "../../support/cli/shell.ts";
import { freePort } from "../../support/free-port.ts";
import { wideningJsonChanges } from "../../support/harmless-json-changes.ts";
import { NatsServer } from "../../support/nats-server.ts";
import { type Meeting, meetings, type Version } from "../../support/schema-changes.ts";

vi.setConfig({ hookTimeout: 60_000 });
const patiently = { timeout: 15_000 };
const cases = meetings.map((each) => [each.title, each] as const);

type Options = NeuronOptions<{ tank: string }>;

let folder: string;
let server: NatsServer;
beforeAll(async () => {
  server = await NatsServer.start(inject("natsServer"), { jetstream: true });
  folder = await mkdtemp(join(tmpdir(), "plexo-changes-"));
});
afterAll(() => Promise.all([server[Symbol.asyncDispose](), rm(folder, { recursive: true })]));

function neuronOf(meeting: Meeting, { codec }: Version, options?: Options): Neuron {
  return new Neuron(meeting.typeName, new Namespace(`dev.${meeting.direction}`), codec(), options);
}

const topicOf = (meeting: Meeting): string => neuronOf(meeting, meeting.reader).name;

/** A plexus, with the incidents of each topic. */
class Program implements AsyncDisposable {
  readonly plexus: Plexus;
  readonly #incidents: Incident[] = [];

  constructor(options: PlexusOptions) {
    this.plexus = new Plexus(options);
    this.plexus.on("incident", (incident) => this.#incidents.push(incident));
  }

  static async at(url: string): Promise<Program> {
    return new Program({ ganglia: [await openGanglion(url)] });
  }

  incidentsOf(meeting: Meeting): readonly Incident[] {
    const topic = topicOf(meeting);
    return this.#incidents.filter((each) => each.topic === topic);
  }

  hasRefused(meeting: Meeting): boolean {
    // Counters, because incidents about many dropped messages are summarized.
    if (this.plexus.statsOf(topicOf(meeting)).dropped.undecodable) return true;
    return this.incidentsOf(meeting).some(({ kind }) => kind === "store-failed");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.plexus.close();
  }
}

/** What the reading program has observed. */
interface Observation {
  /** Undefined if the value was refused. */
  readonly value?: unknown;
  readonly incidents: readonly Incident[];
}

type Observations = ReadonlyMap<Meeting, Observation>;

/**
 * The meetings that share a pair of programs. A schema counts as late after a second, and both
 * programs run in this thread.
 */
type Batch = readonly Meeting[];
const batchLength = 12;
const batches: readonly Batch[] = meetings.flatMap((_, at) =>
  at % batchLength === 0 ? [meetings.slice(at, at + batchLength)] : [],
);

/** Runs the meetings, and then has a test for each. */
function describeMeetings(way: string, run: (batch: Batch) => Promise<Observations>): void {
  describe(`in ${way}`, () => {
    const observations = new Map<Meeting, Observation>();
    beforeAll(async () => {
      for (const batch of batches) {
        for (const [meeting, observation] of await run(batch))
          observations.set(meeting, observation);
      }
    });

    test.each(cases)("%s", (_, meeting) => {
      const { outcome } = meeting;
      const { value, incidents } = observations.get(meeting)!;
      const aboutSchemas = incidents.filter(({ kind }) => kind.startsWith("schema-"));
      if (outcome.kind === "right") {
        expect({ value, incidents }).toMatchObject({
          value: outcome.fields,
          incidents: [],
        });
      } else if (outcome.kind === "refused") {
        expect({ value, aboutSchemas }).toEqual({ value: undefined, aboutSchemas: [] });
      } else {
        const kind = outcome.kind === "mismatch" ? "schema-mismatch" : "schema-unchecked";
        const message = expect.stringContaining(`at ${outcome.path}, `);
        expect(aboutSchemas).toMatchObject([{ kind, message }]);
        expect(value).toBeUndefined();
      }
    });
  });
}

async function transmitAll({ plexus }: Program, batch: Batch, options?: Options): Promise<void> {
  const send = async (meeting: Meeting): Promise<void> => {
    const neuron = neuronOf(meeting, meeting.writer, options);
    if (options === undefined) await plexus.ready(neuron);
    await plexus.transmit(neuron, meeting.writer.value);
  };
  await Promise.all(batch.map(send));
  await plexus.flush();
}

/** Waits until the reader has got or refused the value of each meeting. */
async function observe(
  reader: Program,
  batch: Batch,
  look: (meeting: Meeting) => Omit<Observation, "incidents"> | undefined,
): Promise<Observations> {
  const pending = (): string[] =>
    batch.flatMap((each) => (look(each) || reader.hasRefused(each) ? [] : each.title));
  await vi.waitFor(() => expect(pending()).toEqual([]), { ...patiently, interval: 20 });
  return new Map(
    batch.map((each) => [each, { ...look(each), incidents: reader.incidentsOf(each) }]),
  );
}

/** Subscribes with a handler. @returns A function that waits for the observations. */
function reactToAll(reader: Program, batch: Batch): () => Promise<Observations> {
  const got = new Map<Meeting, Omit<Observation, "incidents">>();
  for (const meeting of batch) {
    reader.plexus.react(neuronOf(meeting, meeting.reader), (value) => {
      got.set(meeting, { value });
    });
  }
  return () => observe(reader, batch, (meeting) => got.get(meeting));
}

/** Subscribes to each state. @returns A function that waits for the observations. */
function followAll(reader: Program, batch: Batch, options: Options): () => Promise<Observations> {
  const states = new Map(
    batch.map((each) => [each, reader.plexus.state(neuronOf(each, each.reader, options))]),
  );
  return () =>
    observe(reader, batch, (meeting) => {
      const entry = states.get(meeting)?.entry("A");
      return entry && !entry.isStale ? { value: entry.value } : undefined;
    });
}

const pairUrl = async (): Promise<string> => `pair://127.0.0.1:${await freePort()}`;
const kept = { keep: "tank" };

describeMeetings("a handler", async (batch) => {
  const url = await pairUrl();
  await using reader = await Program.at(`${url}?bind`);
  await using writer = await Program.at(url);
  const observed = reactToAll(reader, batch);
  await transmitAll(writer, batch);
  return await observed();
});

describeMeetings("a state", async (batch) => {
  const url = await pairUrl();
  await using reader = await Program.at(`${url}?bind`);
  await using writer = await Program.at(url);
  const observed = followAll(reader, batch, kept);
  await writer.plexus.ready(neuronOf(batch[0], batch[0].writer, kept));
  await transmitAll(writer, batch, kept);
  return await observed();
});

describeMeetings("a late state", async (batch) => {
  const url = await pairUrl();
  await using writer = await Program.at(`${url}?bind`);
  await Promise.all(
    batch.map((each) =>
      writer.plexus.transmit(neuronOf(each, each.writer, kept), each.writer.value),
    ),
  );
  await using reader = await Program.at(url);
  return await followAll(reader, batch, kept)();
});

/** A timeout would be no report. */
function expectFailure(error: unknown): undefined {
  expect(error).toMatchObject({ code: "PLEXO_ANSWER" });
}

const textOf = ({ typeName, direction }: Meeting): Neuron<string> =>
  new Neuron(`${typeName}Text`, new Namespace(`dev.${direction}`), stringCodec);

describeMeetings("a request", async (batch) => {
  const url = await pairUrl();
  await using reader = await Program.at(`${url}?bind`);
  await using writer = await Program.at(url);
  const meet = async (meeting: Meeting): Promise<[Meeting, Observation]> => {
    const questionOf = (version: Version) =>
      new Question(neuronOf(meeting, version), textOf(meeting));
    let value: unknown;
    reader.plexus.answer(questionOf(meeting.reader), (request) => {
      value = request;
      return "done";
    });
    const reply = await writer.plexus
      .ask(questionOf(meeting.writer), meeting.writer.value, { timeoutMs: patiently.timeout })
      .catch(expectFailure);
    expect(reply).toBe(value && "done");
    return [meeting, { value, incidents: reader.incidentsOf(meeting) }];
  };
  return new Map(await Promise.all(batch.map(meet)));
});

describeMeetings("a reply", async (batch) => {
  const url = await pairUrl();
  await using reader = await Program.at(`${url}?bind`);
  await using writer = await Program.at(url);
  const meet = async (meeting: Meeting): Promise<[Meeting, Observation]> => {
    const questionOf = (version: Version) =>
      new Question(textOf(meeting), neuronOf(meeting, version));
    writer.plexus.answer(questionOf(meeting.writer), () => meeting.writer.value);
    const value = await reader.plexus
      .ask(questionOf(meeting.reader), "A", { timeoutMs: patiently.timeout })
      .catch(expectFailure);
    return [meeting, { value, incidents: reader.incidentsOf(meeting) }];
  };
  return new Map(await Promise.all(batch.map(meet)));
});

describeMeetings("a file store after a restart", async (batch) => {
  const durable = { ...kept, durable: true };
  {
    await using writer = new Program({ store: fileStore(join(folder, "store")) });
    await transmitAll(writer, batch, durable);
  }
  await using reader = new Program({ store: fileStore(join(folder, "store")) });
  return await followAll(reader, batch, durable)();
});

describeMeetings("a stream after its sender has ended", async (batch) => {
  const url = `nats://${server.address}?stream=CHANGES&from=all`;
  {
    await using writer = await Program.at(url);
    await transmitAll(writer, batch);
  }
  await using reader = await Program.at(url);
  return await reactToAll(reader, batch)();
});

describe("plexo check", () => {
  const printed = { backward: "", forward: "" };
  const backward = meetings.filter(({ direction }) => direction === "backward");

  /** Runs the command on a module that exports one side of each change. */
  async function check(side: "reader" | "writer", ...flags: string[]): Promise<string> {
    const path = join(folder, `${side}.mjs`);
    await writeFile(path, "export const types = changedTypes;");
    vi.stubGlobal(
      "changedTypes",
      backward.map((each) => neuronOf(each, each[side])),
    );
    const lock = join(folder, "plexo.lock.json");
    const { stdout } = await new TestShell().run("check", path, "--lock", lock, ...flags);
    vi.unstubAllGlobals();
    return stdout;
  }

  beforeAll(async () => {
    await check("writer", "--update");
    printed.backward = await check("reader", "--need", "backward");
    printed.forward = await check("reader", "--need", "forward");
  });

  test.each(cases)("%s", (_, meeting) => {
    const { outcome, direction } = meeting;
    const topic = topicOf({ ...meeting, direction: "backward" });
    const lines = printed[direction].trimEnd().split("\n");
    // The command judges the worst value, not the one of this meeting.
    const isWider = wideningJsonChanges.some(
      ([name]) => meeting.title === `JSON: ${name}, old reads new`,
    );
    expect(lines.at(-1)?.split(" ").includes(topic)).toBe(isWider || outcome.kind !== "right");
    if (outcome.kind === "right" || outcome.kind === "refused") return;
    const evidence = lines
      .filter((_line, at) => lines[at - 1]?.includes(`${topic} at `))
      .join("\n");
    expect(evidence).toContain(
      outcome.kind === "mismatch" ? "a schema mismatch" : "a doubtful change",
    );
    expect(evidence.includes("a schema mismatch")).toBe(outcome.kind === "mismatch");
  });
});

describe("plexo why", () => {
  let url: string;
  let reader: Program;
  let network: Network;
  const schemas = new Map<string, Schema>();

  beforeAll(async () => {
    url = await pairUrl();
    reader = await Program.at(`${url}?bind`);
    const writer = await Program.at(url);
    for (const batch of batches) {
      const observed = reactToAll(reader, batch);
      await transmitAll(writer, batch);
      await observed();
    }
    network = new Network(reader.plexus);
    const undescribed = (): Meeting[] =>
      meetings.filter((each) => {
        const { senders = [], listeners = [] } = network.type(topicOf(each)) ?? {};
        return !senders[0]?.schema || !listeners[0]?.schema;
      });
    await vi.waitUntil(() => undescribed().length === 0, patiently);
    for (const { schema } of network.types.flatMap((each) => [
      ...each.senders,
      ...each.listeners,
    ])) {
      if (schema !== undefined) schemas.set(schema.text, await loadSchema(schema));
    }
    return async () => {
      network.close();
      await Promise.all([reader.plexus.close(), writer.plexus.close()]);
    };
  });

  test.each(cases)("%s", (_, meeting) => {
    const { outcome } = meeting;
    const findings = explain(network, topicOf(meeting), {
      obstacles: (one, other) => schemas.get(one.text)!.obstaclesFrom(schemas.get(other.text)!),
    }).filter(({ cause, state }) => cause === "schema" || state === "wrong");
    if (outcome.kind === "right") return expect(findings).toEqual([]);
    const path = outcome.kind === "refused" ? "" : ` at ${outcome.path}`;
    const text = expect.stringContaining("cannot read");
    expect(findings).toMatchObject([{ cause: "schema", state: "wrong", text }]);
    if (outcome.kind === "mismatch") expect(findings[0].text).toContain(path);
  });

  test("the command names a refused field, and exits with 1", async () => {
    const meeting = meetings.find(({ title }) => title.includes("Float32 becomes Int32"))!;
    const { exitCode, stdout } = await new TestShell().run("why", topicOf(meeting), "--via", url);
    expect(stdout).toMatch(/ cannot read .* at \/heat.*"state":"wrong"/);
    expect(exitCode).toBe(1);
  });
});
