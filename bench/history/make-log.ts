/** Generates the log of a brewery, as `plexo record --part-time 1h` leaves it. */
import { cp, mkdir, readFile, rename, rm, stat } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import type { MessageEvent, MonitorEvent } from "plexo/monitor";
import { createRecorder, openRecording, repairRecording } from "plexo/record";

export const logTopic = "dev.brewery.Temperature.json";
export const sensorCount = 20;

export interface LogOptions {
  /** The name of the recording, such as `log.mcap`. */
  readonly path: string;
  readonly days: number;
}

const properties = { tank: { type: "string" }, celsius: { type: "number", unit: "°C" } };
const schema = {
  notation: "json-schema",
  text: JSON.stringify({ type: "object", properties, required: ["tank", "celsius"] }, null, 2),
};
const kept = { hasKeys: true, keyField: "tank", isDurable: false, keyCount: 1 };
const hourMs = 3_600_000;
const dayMs = 24 * hourMs;
/** The time between two readings of one sensor. */
const intervalMs = 10_000;
/** The Wi-Fi fails once a day, across the end of a part. */
const outage = { fromMs: 2.75 * hourMs, toMs: 3.25 * hourMs };
/** The last sensor has a battery. It connects for every 60th reading, and sleeps through the others. */
const sleepRounds = 60;
export const readingsPerHour: number =
  ((sensorCount - 1) * hourMs + hourMs / sleepRounds) / intervalMs;
/** Of the readings. That gives about seven in each part. */
const lateShare = 0.001;
/** The delay of a reading that waits for its connection. */
const connecting = { ageMs: 150 };

/**
 * Writing a month takes minutes, so a log is reused for three hours. `path` must end in `log.mcap`.
 * @returns The number of readings.
 */
export async function makeLog({ path, days }: LogOptions): Promise<number> {
  const cached = resolve(".cache/bench", `log-${days}d`);
  const madeMs = (await stat(cached).catch(() => undefined))?.mtimeMs ?? 0;
  if (Date.now() - madeMs > 3 * hourMs) {
    const unfinished = `${cached}.new`;
    for (const each of [cached, unfinished]) await rm(each, { recursive: true, force: true });
    await mkdir(unfinished, { recursive: true });
    await writeLog(join(unfinished, "log.mcap"), days);
    await rename(unfinished, cached);
  }
  await cp(cached, dirname(path), { recursive: true });
  await using recording = await openRecording(path);
  return recording.info.messageCount;
}

/** Each sensor is a program with one tank. Its readings drift around a set-point, and follow the day. */
function* eventsOf(days: number): Generator<MonitorEvent> {
  let seed = 1;
  const random = (): number => (seed = (seed * 48_271) % 2_147_483_647) / 2_147_483_647;
  const hex = (): string => Math.floor(2 ** 32 * random()).toString(16);
  const sensors = Array.from({ length: sensorCount }, (_, at) => ({
    id: (hex() + hex()).padStart(16, "0"),
    tank: `T${String(at + 1).padStart(2, "0")}`,
    phaseMs: ((at + 0.8 * random()) * intervalMs) / sensorCount,
    setPoint: 2 + at,
    drift: 0,
    sequence: 0,
    sleeps: at === sensorCount - 1,
    // After an outage, the log fetches a history, whereas a client sends its queue.
    hasHistory: at % 2 === 0,
    missed: new Array<MessageEvent>(),
  }));
  const startMs = Date.now() - days * dayMs;
  const firstHourMs = startMs - (startMs % hourMs);
  const encoder = new TextEncoder();
  for (let round = 0; round < (days * dayMs) / intervalMs; round += 1) {
    for (const sensor of sensors) {
      const { id, tank, sleeps, missed } = sensor;
      if (sleeps && round % sleepRounds !== 0) continue;
      const jitterMs = (0.1 * random() * intervalMs) / sensorCount;
      const timeMs = startMs + round * intervalMs + sensor.phaseMs + jitterMs;
      sensor.drift = 0.9998 * sensor.drift + 0.06 * (random() - 0.5);
      const daily = 0.4 * Math.sin((2 * Math.PI * timeMs) / dayMs);
      const celsius = Math.round(100 * (sensor.setPoint + sensor.drift + daily)) / 100;
      const reading: MessageEvent = {
        kind: "message",
        timeMs,
        topic: logTopic,
        payload: encoder.encode(JSON.stringify({ tank, celsius })),
        sender: id,
        sequence: sensor.sequence++,
        key: tank,
        sentAtMs: undefined,
        role: "message",
        schema,
      };
      const ofDayMs = (timeMs - firstHourMs) % dayMs;
      if (ofDayMs >= outage.fromMs && ofDayMs < outage.toMs) {
        if (missed.length === 0 && !sleeps) yield* changeOf(reading, "silent");
        missed.push(reading);
        continue;
      }
      if (round === 0 || sleeps || missed.length > 0) yield* changeOf(reading, "running");
      for (const each of missed.splice(0)) {
        const delay = { ageMs: timeMs - each.timeMs, isFetched: sensor.hasHistory || undefined };
        yield { ...each, timeMs, ...delay };
      }
      yield sleeps || random() < lateShare ? { ...reading, ...connecting } : reading;
      if (sleeps) yield* changeOf(reading, "closed");
    }
  }
}

/** What the log gets when the sender of a reading comes or goes. */
function* changeOf(
  { timeMs, topic, sender = "", key }: MessageEvent,
  status: "running" | "silent" | "closed",
): Generator<MonitorEvent> {
  yield { kind: "program", timeMs, id: sender, name: `probe-${key}`, host: "cellar", status };
  yield status === "running"
    ? { kind: "type", timeMs, topic, sender, schema, kept, answerTopic: undefined }
    : { kind: "status", timeMs, topic, sender, key, status, sinceMs: timeMs };
}

async function writeLog(path: string, days: number): Promise<void> {
  const recorder = await createRecorder({ path, partMs: hourMs });
  for (const event of eventsOf(days)) {
    const wait = recorder.write(event);
    if (wait !== undefined) await wait;
  }
  await recorder.close();
  // A logger has an hour to pack each part. This one has left most of them to its successor.
  for (const { path: part } of (await openRecording(path)).info.files) {
    const isUnpacked = (await readFile(part)).subarray(0, 128).includes("unpacked");
    if (isUnpacked) await repairRecording(part, part, { overwrite: true });
  }
}
