/** The log of a fermenting tank, with a part and its rollups for each day. */
import { join } from "node:path";
import type { MonitorEvent } from "plexo/monitor";
import { partPath } from "../../../src/record/file/part-names.ts";
import { rewrite } from "../../../src/record/file/repair.ts";
import { createRecordingFile } from "../../../src/record/file/writer.ts";
import { Moment } from "../../../src/record/moment.ts";
import { described, message, newDirectory, noonMs } from "../exports.ts";

const daySeconds = 86_400;
const sensors = [
  { name: "Temperature", field: "celsius", unit: "°C", key: "A" },
  { name: "SetPoint", field: "target", unit: "°C", key: "A" },
  { name: "Cooling", field: "on", unit: undefined, key: "A" },
  { name: "Gravity", field: "plato", unit: "°P", key: undefined },
].map((sensor) => ({ ...sensor, topic: `dev.batch.${sensor.name}.json` }));

export const batchLines = sensors.map(({ topic, key, field, name }) => ({
  topic,
  key,
  field,
  name,
}));

/** What each sensor sends at a time. The probe is silent on the third day. */
function valuesAt(seconds: number): (number | boolean | undefined)[] {
  const day = seconds / daySeconds;
  const target = day < 10 ? 12 : 4;
  return [
    Math.floor(day) === 2
      ? undefined
      : +(target + Math.sin(seconds / 9_000) + (seconds % 7) / 20).toFixed(2),
    day === 0 || day === 10 ? target : undefined,
    seconds % 600 === 0 ? seconds % 28_800 < 6_000 : undefined,
    seconds % 900 === 0 ? +(2 + 13 * Math.exp(-day / 5)).toFixed(2) : undefined,
  ];
}

function* eventsAt(seconds: number, sequences: number[]): Iterable<MonitorEvent> {
  const timeMs = noonMs + 1_000 * seconds;
  const values = valuesAt(seconds);
  for (const [at, { name: sender, topic, field, unit, key }] of sensors.entries()) {
    const value = values[at];
    if (seconds === 0) {
      const text = JSON.stringify({
        type: "object",
        properties: { [field]: { type: typeof value, unit } },
      });
      const kept = key
        ? { hasKeys: true, keyField: "tank", isDurable: sender === "SetPoint" }
        : undefined;
      yield { kind: "program", timeMs, id: sender, name: sender, host: "h", status: "running" };
      yield described(0, { notation: "json-schema", text }, { topic, sender, kept });
    }
    if (at === 0 && seconds === 2 * daySeconds) {
      yield { kind: "status", timeMs, topic, key, sender, status: "silent", sinceMs: timeMs };
    }
    if (value === undefined) continue;
    const sequence = (sequences[at] = (sequences[at] ?? 0) + 1);
    yield message(seconds, { tank: key, [field]: value }, { topic, sender, key, sequence });
  }
}

export async function writeBatch(dayCount: number, pauseSeconds: number): Promise<string> {
  const path = join(newDirectory(), "log.mcap");
  const moment = new Moment();
  const sequences: number[] = [];
  for (let day = 0; day < dayCount; day += 1) {
    const part = partPath(path, day + 1);
    const file = await createRecordingFile(part);
    const start = day * daySeconds;
    for (const event of moment.events(noonMs + 1_000 * start)) await file.repeat(event);
    for (let seconds = start; seconds < start + daySeconds; seconds += pauseSeconds) {
      for (const event of eventsAt(seconds, sequences)) {
        moment.add(event);
        await file.write(event);
      }
    }
    await file.close();
    await rewrite(part, part, { overwrite: true });
  }
  return path;
}
