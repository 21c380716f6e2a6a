/** Observers: they read what the console, the gateway and the logger have, and add it to the history. */
import { setTimeout as sleep } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import type { StateEntry } from "plexo";
import type { SchemaText } from "plexo/network";
import { openRecording } from "plexo/record";
import { loadDecoder, readFields } from "plexo/schemas";
import { readExports } from "./exports.ts";
import { type Item, nowMs, type Reports, readingItem } from "./history.ts";
import type { Program } from "./program.ts";

// Tools show a `Level` in tenths, as it is on the wire, so that type is not among these.
const keptTopics = ["SetPoint", "Valve", "Pressure"].map((type) => `dev.brewery.${type}.json`);
keptTopics.push("plexo.devices.Reading.json");
const recordedTopics = [...keptTopics, "dev.brewery.Bubble.json", "dev.brewery.Sample.avro"];

type ConsoleEntry = { key: string; unit?: string; content: { json?: string }; stale?: object };
type GatewayEntry = StateEntry<object> & { units: { value?: string } };

function parseItem(topic: string, json: string, unit: string | undefined): Item {
  const type = topic.split(".")[2];
  const fields = JSON.parse(json) as Item & { tank: string };
  if (type === "Reading") return readingItem(fields as never);
  return { type, key: fields.tank, serial: fields.serial, value: fields.value, unit };
}

/** Requests the values once a second, as the console's page does. */
export async function pollConsole(program: Program): Promise<void> {
  const { run, history, output } = program;
  const [, origin, token] = /(http:\S+)\/#token=(\S+)/.exec(output) ?? [];
  const calls = keptTopics.map((topic) => ({ name: "values", input: { topic, limit: 20 } }));
  const headers = { authorization: `Bearer ${token}` };
  const last = new Map<string, string>();
  for (; !program.hasEnded; await sleep(1_000)) {
    const startMs = nowMs();
    const results = (await fetch(`${origin}/api`, {
      method: "POST",
      headers,
      body: JSON.stringify(calls),
    })
      .then((response) => response.json())
      .catch(() => [])) as { output?: { entries: ConsoleEntry[] } }[];
    if (results.length === 0 || nowMs() - startMs > 750)
      history.trouble(run.place, "stall", startMs, nowMs());
    for (const [index, topic] of keptTopics.entries()) {
      for (const { key, unit, content, stale } of results[index]?.output?.entries ?? []) {
        const item = parseItem(topic, content.json ?? "{}", unit);
        const shown = { ...item, key, view: item.type, isFresh: !stale && "json" in content };
        if (last.get(topic + key) !== JSON.stringify(shown)) history.add("shown", run, shown);
        last.set(topic + key, JSON.stringify(shown));
      }
    }
  }
}

/** Reads the state once a second, and makes a request every other second, as a script would. */
export async function pollGateway(program: Program): Promise<void> {
  const { run, history, output } = program;
  const [, origin, token] = /(http:\/\/[\d.:]+)(?:\/#token=(\S+)| and)/.exec(output) ?? [];
  const headers = { authorization: `Bearer ${token}` };
  const last = new Map<string, Reports["shown"]>();
  const read = async (topic: string): Promise<void> => {
    const { entries = [] } = (await (
      await fetch(`${origin}/state/${topic}`, { headers })
    ).json()) as {
      entries?: GatewayEntry[];
    };
    const listed = new Set<string>();
    const show = (id: string, shown: Reports["shown"]) => {
      if (!isDeepStrictEqual(last.get(id), shown)) history.add("shown", run, shown);
      last.set(id, shown);
    };
    for (const { key, value, units, isStale, senderName } of entries) {
      const item = parseItem(topic, JSON.stringify(value), units.value);
      show(topic + key, { ...item, key, view: item.type, isFresh: !isStale, senderName });
      listed.add(topic + key);
    }
    for (const [id, shown] of last)
      if (id.startsWith(topic) && !listed.has(id)) show(id, { ...shown, isFresh: false });
  };
  const ask = async (serial: string): Promise<void> => {
    history.add("asked", run, { type: "Dose", serial });
    const body = JSON.stringify({ tank: "A", serial, value: 1 });
    const url = `${origin}/ask/dev.brewery.Dose.json?timeout=2s`;
    const reply = (await fetch(url, { method: "POST", headers, body })
      .then((response) => response.json())
      .catch(() => ({ reason: "gone" }))) as { reason?: string; serial?: string };
    const reason = reply.reason === "unknown-topic" ? "nobody" : reply.reason;
    const outcome = reason ?? (reply.serial === serial ? "replied" : "wrong-reply");
    history.add("ended", run, { serial, outcome });
  };
  for (let count = 1; !program.hasEnded; await sleep(1_000), count++) {
    if (count % 2 === 0) void ask(`${run.name}/${count}`);
    const startMs = nowMs();
    const results = await Promise.allSettled(keptTopics.map(read));
    if (results.some(({ status }) => status === "rejected") || nowMs() - startMs > 750)
      history.trouble(run.place, "stall", startMs, nowMs());
  }
}

/** Waits for the logger's end, and decodes each message with the schema of its sender. */
export async function readRecording(program: Program): Promise<void> {
  const { run, history } = program;
  while (!program.hasEnded) await sleep(500);
  try {
    const recording = await openRecording(run.path);
    const schemas = new Map<string, SchemaText>();
    const marked = new Set<string>();
    for await (const event of recording.events()) {
      if (event.kind === "status" && event.status === "marked")
        marked.add(`${event.sender} ${event.key}`);
      if (event.kind === "type" && event.schema)
        schemas.set(event.topic + event.sender, event.schema);
      if (event.kind !== "loss") continue;
      history.add("incident", run, { message: event.reason, lostCount: event.count }, run.upMs);
    }
    for await (const event of recording.events()) {
      if (event.kind !== "message" || !recordedTopics.includes(event.topic)) continue;
      const schema = schemas.get(event.topic + event.sender);
      if (schema === undefined) {
        // JSON and Avro both have the serial as plain text.
        const [serial = ""] = /[a-z-]+#\d+\/\d+/.exec(Buffer.from(event.payload).toString()) ?? [];
        history.add("undecoded", run, { serial }, run.upMs);
        continue;
      }
      const json = (await loadDecoder(event.topic, schema)).toJson(event.payload);
      const item = parseItem(event.topic, json, readFields(schema)?.at(["value"]).unit);
      // Until its first report, a discovered sensor is listed as stale and without a value.
      const isListing = event.role === "snapshot" && item.value === null;
      if (isListing && marked.has(`${event.sender} ${event.key}`)) continue;
      history.add("recorded", run, { ...item, key: event.key ?? item.key }, run.upMs);
    }
    await recording.close();
    await readExports(program, recordedTopics);
  } catch (error) {
    // A logger that is killed early may leave an empty file.
    if (run.endMs - run.upMs > 10_000) program.broke(`left a bad recording (${String(error)})`);
  }
}
