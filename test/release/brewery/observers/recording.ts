/** Reads the recording of a program that has ended, and decodes each message with the schema of its sender. */
import type { SchemaText } from "plexo/network";
import { type MonitorEvent, openRecording } from "plexo/record";
import { loadDecoder, readFields } from "plexo/schemas";
import { typeOfTopic } from "../history.ts";
import type { Program } from "../program.ts";
import { readExports } from "./exports.ts";
import { itemOf, recordedTopics } from "./topics.ts";

type MessageEvent = Extract<MonitorEvent, { kind: "message" }>;

export async function readRecording(program: Program): Promise<void> {
  const { run, history } = program;
  history.add("records", run, {
    types: recordedTopics.map(typeOfTopic),
    command: `plexo ${run.version}`,
  });
  try {
    const recording = await openRecording(run.path);
    const events: MonitorEvent[] = [];
    for await (const event of recording.events()) {
      events.push(event.kind === "message" ? { ...event, payload: event.payload.slice() } : event);
    }
    await recording.close();
    await reportEvents(program, events);
    await readExports(program, recordedTopics);
  } catch (error) {
    // A logger that is killed early may leave an empty file.
    if (run.endMs - run.upMs > 10_000) program.broke(`left a bad recording (${String(error)})`);
  }
}

async function reportEvents(
  { run, history }: Program,
  events: readonly MonitorEvent[],
): Promise<void> {
  const schemas = new Map<string, SchemaText>();
  const marked = new Set<string>();
  for (const event of events) {
    if (event.kind === "status" && event.status === "marked")
      marked.add(`${event.sender} ${event.key}`);
    if (event.kind === "type" && event.schema)
      schemas.set(event.topic + event.sender, event.schema);
  }
  const late = events
    .filter((event) => event.kind === "message")
    .filter(({ role, ageMs }) => role === "message" && ageMs !== undefined);
  const sentTimes = new Map(history.all("sent").map(({ serial, atMs }) => [serial, atMs]));
  /** By topic, sender and key. */
  const lastSerials = new Map<string, string>();
  // The logger's clock may be wrong, so a loss gets the time of the messages before it.
  let reachedMs = run.upMs;
  for (const event of events) {
    if (event.kind === "loss") {
      const type = event.topic && typeOfTopic(event.topic);
      history.add(
        "incident",
        run,
        { message: event.reason, lostCount: event.count, type },
        reachedMs,
      );
    }
    if (event.kind === "status" && event.status === "withdrawn") {
      const serial = lastSerials.get(event.topic + event.sender + event.key);
      if (serial !== undefined) history.add("recordedWithdrawal", run, { serial }, reachedMs);
    }
    if (event.kind !== "message" || !recordedTopics.includes(event.topic)) continue;
    const schema = schemas.get(event.topic + event.sender);
    // All formats have the serial as plain text.
    const [serial = ""] = /[a-z-]+#\d+\/\d+/.exec(Buffer.from(event.payload).toString()) ?? [];
    reachedMs = Math.max(reachedMs, sentTimes.get(serial) ?? 0);
    lastSerials.set(event.topic + event.sender + event.key, serial);
    if (schema === undefined) {
      history.add("undecoded", run, { serial }, reachedMs);
      continue;
    }
    const json = (await loadDecoder(event.topic, schema)).toJson(event.payload);
    const item = itemOf(event.topic, JSON.parse(json), readFields(schema)?.at(["value"]).unit);
    // Until its first report, a discovered sensor is listed as stale and without a value.
    const isListing = event.role === "snapshot" && item.value === null;
    if (isListing && marked.has(`${event.sender} ${event.key}`)) continue;
    const isOvertaken = event.role === "snapshot" && late.some((each) => overtakes(each, event));
    history.add("recorded", run, { ...item, key: event.key ?? item.key, isOvertaken }, reachedMs);
  }
}

function overtakes(
  late: MessageEvent,
  { topic, sender, key, sequence, timeMs, sentAtMs, olderThan }: MessageEvent,
): boolean {
  if (late.topic !== topic || late.key !== key) return false;
  // A message was sent before any snapshot that has it, whatever its estimated age says.
  const isSameReading = late.sender === sender && late.sequence === sequence;
  if (!isSameReading && late.timeMs - Number(late.ageMs) > timeMs) return false;
  // A restarted server restores a client's value before the client sends its queue.
  if (late.sender !== sender)
    return Number(late.sentAtMs) > Number(sentAtMs) && late.timeMs > timeMs;
  return olderThan === undefined && Number(late.sequence) >= Number(sequence);
}
