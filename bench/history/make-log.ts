/** Generates the log of a brewery, as `plexo record --part-time 1h` leaves it. */
import { cp, mkdir, readFile, rename, rm, stat } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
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
const dayMs = 86_400_000;
/** The time between two readings of one sensor. */
const intervalMs = 10_000;

/**
 * Writing a month takes minutes, so a log is reused for three hours. `path` must end in `log.mcap`.
 * @returns The number of readings.
 */
export async function makeLog({ path, days }: LogOptions): Promise<number> {
  const cached = resolve(".cache/bench", `log-${days}d`);
  const madeMs = (await stat(cached).catch(() => undefined))?.mtimeMs ?? 0;
  if (Date.now() - madeMs > 3 * 3_600_000) {
    const unfinished = `${cached}.new`;
    for (const each of [cached, unfinished]) await rm(each, { recursive: true, force: true });
    await mkdir(unfinished, { recursive: true });
    await writeLog(join(unfinished, "log.mcap"), days);
    await rename(unfinished, cached);
  }
  await cp(cached, dirname(path), { recursive: true });
  return Math.floor((days * dayMs) / intervalMs) * sensorCount;
}

/** Each sensor is a program with one tank. Its readings drift around a set-point, and follow the day. */
async function writeLog(path: string, days: number): Promise<void> {
  let seed = 1;
  const random = (): number => (seed = (seed * 48_271) % 2_147_483_647) / 2_147_483_647;
  const hex = (): string => Math.floor(2 ** 32 * random()).toString(16);
  const sensors = Array.from({ length: sensorCount }, (_, at) => ({
    id: (hex() + hex()).padStart(16, "0"),
    tank: `T${String(at + 1).padStart(2, "0")}`,
    phaseMs: ((at + 0.8 * random()) * intervalMs) / sensorCount,
    setPoint: 2 + at,
    drift: 0,
  }));
  const recorder = await createRecorder({ path, partMs: 3_600_000 });
  const startMs = Date.now() - days * dayMs;
  const topic = logTopic;
  for (const { id, tank } of sensors) {
    const [timeMs, name] = [startMs, `probe-${tank}`];
    await recorder.write({ kind: "program", timeMs, id, name, host: "cellar", status: "running" });
    const description = { schema, kept, answerTopic: undefined };
    await recorder.write({ kind: "type", timeMs, topic, sender: id, ...description });
  }
  const encoder = new TextEncoder();
  const rounds = Math.floor((days * dayMs) / intervalMs);
  for (let sequence = 0; sequence < rounds; sequence += 1) {
    for (const sensor of sensors) {
      const jitterMs = (0.1 * random() * intervalMs) / sensorCount;
      const timeMs = startMs + sequence * intervalMs + sensor.phaseMs + jitterMs;
      sensor.drift = 0.9998 * sensor.drift + 0.06 * (random() - 0.5);
      const daily = 0.4 * Math.sin((2 * Math.PI * timeMs) / dayMs);
      const celsius = Math.round(100 * (sensor.setPoint + sensor.drift + daily)) / 100;
      const wait = recorder.write({
        kind: "message",
        timeMs,
        topic,
        payload: encoder.encode(JSON.stringify({ tank: sensor.tank, celsius })),
        sender: sensor.id,
        sequence,
        key: sensor.tank,
        sentAtMs: undefined,
        role: "message",
      });
      if (wait !== undefined) await wait;
    }
  }
  await recorder.close();
  // A logger has an hour to pack each part. This one has left most of them to its successor.
  for (const { path: part } of (await openRecording(path)).info.files) {
    const isUnpacked = (await readFile(part)).subarray(0, 128).includes("unpacked");
    if (isUnpacked) await repairRecording(part, part, { overwrite: true });
  }
}
