/** Home Assistant and plexo read the same configs and states from one broker, and send the same commands. */
import type { ChildProcess } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import process from "node:process";
import { connectAsync, type MqttClient } from "mqtt";
import { afterAll, beforeAll, expect, test } from "vitest";
import * as types from "../../../src/devices/discovery/types.ts";
import { openGanglion, Plexus } from "../../../src/index.ts";
import { run } from "../../support/set-up/process.ts";
import { type Case, edgeCases, otherCases } from "./cases.ts";
import { type Entity, HomeAssistant, startBroker, stop } from "./home-assistant.ts";
import { type Command, commandsOf, isSame, type Value, valuesOf } from "./oracle.ts";

const url = "mqtt://127.0.0.1:1883";
const folder = mkdtempSync(join(tmpdir(), "plexo-comparison-"));
const homeAssistant = new HomeAssistant(`${folder}/config`);
const groups = new Map<string, readonly Case[]>();
let cases: readonly Case[] = [];
let broker: ChildProcess;
let device: MqttClient;
let plexus: Plexus;
let ours: (
  key: string,
) => (types.Entity & { value?: Value; unit?: string | undefined }) | undefined;
let markerCount = 0;
/** The commands that the broker has passed on, by the id of their case. */
const sent = new Map<string, string[]>();

/** What was compared, and whether it was ever different, by plexo's key. */
class Tally {
  readonly #results = new Map<string, { readonly of: Case; isSame: boolean }>();
  readonly silent: string[] = [];
  count = 0;

  add(of: Case, part: string, isEqual: boolean, details: object): void {
    const key = keyOf(of) + part;
    this.count += 1;
    this.#results.set(key, { of, isSame: isEqual && this.#results.get(key)?.isSame !== false });
    const problem = (ours(key) ?? ours(keyOf(of)))?.problem;
    if (!isEqual && problem === undefined) this.silent.push(JSON.stringify({ key, ...details }));
  }

  /** Prints the share of entities that were always the same, and returns the lowest of real devices. */
  share(what: string): number {
    const shares = [...groups].flatMap(([name, members]) => {
      const all = [...this.#results.values()].filter(({ of }) => members.includes(of));
      const same = all.filter((each) => each.isSame);
      const [sameCount, count] = [same, all].map((list) =>
        list.reduce((sum, { of }) => sum + of.count, 0),
      );
      const models =
        count === all.length ? "" : `, which stand for ${sameCount} of ${count} of all models`;
      process.stdout.write(`${what}, ${name}: ${same.length} of ${all.length} entities${models}\n`);
      // Some of the edge templates are outside the subset on purpose.
      return members === edgeCases
        ? []
        : [same.length / all.length, Number(sameCount) / Number(count)];
    });
    return Math.min(...shares);
  }
}

const values = new Tally();
const keyOf = ({ platform, id }: Pick<Case, "platform" | "id">): string => `${platform}/${id}`;

async function announce({
  platform,
  id,
  config,
}: Pick<Case, "platform" | "id" | "config">): Promise<void> {
  const own = { ...config, default_entity_id: `${platform}.${id}`, enabled_by_default: true };
  await device.publishAsync(`homeassistant/${platform}/${id}/config`, JSON.stringify(own), {
    retain: true,
  });
}

async function theirs(): Promise<ReadonlyMap<string, Entity>> {
  const all = await homeAssistant.entities();
  return new Map(all.map((each) => [each.entity_id.replace(".", "/"), each]));
}

/** Resolves when both have read all earlier messages. */
async function settle(): Promise<ReadonlyMap<string, Entity>> {
  const marker = String(++markerCount);
  await device.publishAsync("marker", marker, { retain: true });
  await expect.poll(() => ours("text/marker")?.value, { interval: 5 }).toBe(marker);
  await expect.poll(async () => (await theirs()).get("text/marker")?.state).toBe(marker);
  return await theirs();
}

async function compareValues(after: (each: Case) => unknown): Promise<void> {
  const entities = await settle();
  for (const each of cases) {
    const [entity, cause] = [entities.get(keyOf(each)), after(each)];
    if (entity === undefined || cause === undefined) continue;
    for (const [part, expected] of valuesOf(each.platform, entity)) {
      const { value = null, unit } = ours(keyOf(each) + part) ?? {};
      if (value === null && expected === null) continue;
      const units = `${unit} ${String(entity.attributes["unit_of_measurement"])}`;
      values.add(each, part, isSame(value, expected, units), { cause, value, expected });
    }
  }
}

/** Returns the messages that one of the two sends for the commands. */
async function messagesOf(
  commands: ReadonlyMap<Case, Command>,
  send: (to: Pick<Case, "platform" | "id">, command: Command) => Promise<unknown>,
): Promise<ReadonlyMap<string, readonly string[]>> {
  sent.clear();
  for (const [each, command] of commands) await send(each, command);
  await send(
    { platform: "text", id: "marker" },
    { part: "", value: "a", service: "set_value", data: { value: "a" } },
  );
  await expect.poll(() => sent.has("marker")).toBe(true);
  return new Map(sent);
}

beforeAll(async () => {
  broker = await startBroker(folder);
  const script = "test/release/home-assistant/zigbee2mqtt.js";
  const generating = run(process.execPath, [script, resolve(".cache/zigbee2mqtt"), folder]);
  const [generated] = await Promise.all([generating, homeAssistant.start()]);
  // "as": the script prints this.
  const shapes = JSON.parse(generated) as readonly Case[];
  // This Home Assistant lacks the library for `infrared`, whose state is only the time of its last use.
  groups.set(
    "Zigbee2MQTT",
    shapes.filter(({ platform }) => platform !== "infrared"),
  );
  groups.set("other devices", otherCases).set("edge templates", edgeCases);
  cases = [...groups.values()].flat();

  device = await connectAsync(url, { protocolVersion: 5 });
  await device.subscribeAsync(["zigbee2mqtt/#", "d/#"], { qos: 0, nl: true });
  device.on("message", (topic, payload) => {
    const id = topic.split("/")[1] ?? "";
    sent.set(id, [...(sent.get(id) ?? []), `${topic} ${payload.toString()}`]);
  });
  for (const name of ["bridge/state", ...cases.map(({ id }) => `${id}/availability`)]) {
    await device.publishAsync(`zigbee2mqtt/${name}`, '{"state":"online"}', { retain: true });
  }
  for (const each of cases) await announce(each);

  plexus = new Plexus({ ganglia: [await openGanglion(`${url}?discover`)] });
  plexus.on("incident", () => {});
  const states = [
    plexus.state(types.Reading),
    plexus.state(types.Flag),
    plexus.state(types.Text),
    plexus.state(types.Entity),
  ];
  ours = (key) => states.map((state) => state.entry(key)?.value).find(Boolean);
  await Promise.all(states.map(({ ready }) => ready));
});

afterAll(async () => {
  await Promise.all([plexus?.close(), device?.endAsync(), homeAssistant.stop("SIGKILL")]);
  await stop(broker, "SIGKILL");
  rmSync(folder, { recursive: true, force: true });
});

test("both have an entity for each config that Home Assistant accepts", async () => {
  const isRefused = ({ id }: Case): boolean => homeAssistant.log.includes(`/${id}/config'`);
  const missing = async (): Promise<readonly string[]> => {
    const entities = await theirs();
    return cases.filter((each) => !entities.has(keyOf(each)) && !isRefused(each)).map(keyOf);
  };
  await expect.poll(missing, { interval: 1_000, timeout: 60_000 }).toEqual([]);
  // Both subscribe to this topic last.
  await announce({
    platform: "text",
    id: "marker",
    config: { stat_t: "marker", cmd_t: "d/marker" },
  });
  await settle();
  const accepted = cases.filter((each) => !isRefused(each));
  process.stdout.write(`Home Assistant accepts ${accepted.length} of ${cases.length} configs\n`);
  expect(otherCases.filter(isRefused).map(keyOf)).toEqual([]);
  expect(accepted.length).toBeGreaterThan(0.95 * cases.length);
  expect(accepted.map(keyOf).filter((key) => ours(key) === undefined)).toEqual([]);
});

test("no value differs without a problem, and 97 % of the entities always have the same", async () => {
  await compareValues(() => "the config alone");
  const roundCount = Math.max(...cases.map(({ messages }) => messages.length));
  for (let round = 0; round < roundCount; round++) {
    for (const [topic, payload] of cases.flatMap(({ messages }) =>
      messages.slice(round, round + 1),
    )) {
      await device.publishAsync(topic, payload);
      // Home Assistant reads a cover's state and position from one message in an arbitrary order.
      if (payload.includes('"position"')) await device.publishAsync(topic, payload);
    }
    await compareValues(({ messages }) => messages[round]?.[1]);
  }
  expect.soft(values.silent.splice(0).slice(0, 20)).toEqual([]);
  expect.soft(values.share("same values")).toBeGreaterThanOrEqual(0.97);
});

test("no command differs without a problem", async () => {
  const entities = await theirs();
  const payloads = new Tally();
  const lists = cases.map((each) => {
    const entity = entities.get(keyOf(each));
    return [each, entity ? commandsOf(each.platform, entity) : []] as const;
  });
  for (let round = 0; lists.some(([, list]) => round < list.length); round++) {
    const commands = new Map(
      lists.flatMap(([each, list]) =>
        list.slice(round, round + 1).map((command) => [each, command] as const),
      ),
    );
    const expected = await messagesOf(commands, ({ platform, id }, { service, data }) =>
      // If it refuses a command, plexo must send nothing either.
      homeAssistant.callService(service, `${platform}.${id}`, data).catch(() => {}),
    );
    const actual = await messagesOf(commands, async (to, { part, value }) => {
      const entity = keyOf(to) + part;
      if (value === null) await plexus.transmit(types.Press, { entity });
      else if (typeof value === "boolean") await plexus.transmit(types.SetFlag, { entity, value });
      else if (typeof value === "number") await plexus.transmit(types.SetNumber, { entity, value });
      else await plexus.transmit(types.SetText, { entity, value });
      await plexus.flush();
    });
    for (const [each, command] of commands) {
      const [a, b] = [actual.get(each.id), expected.get(each.id)];
      if (a || b)
        payloads.add(each, command.part, String(a) === String(b), {
          command,
          actual: a,
          expected: b,
        });
    }
    await compareValues((each) => commands.get(each));
  }
  process.stdout.write(`${values.count} values and ${payloads.count} commands compared\n`);
  expect([...values.silent, ...payloads.silent].slice(0, 20)).toEqual([]);
  expect(payloads.share("same commands")).toBeGreaterThanOrEqual(0.97);
});
