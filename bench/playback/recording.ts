/** Generates a recording in which one program sends 100 readings a second. */
import { createRecorder } from "plexo/record";

export const playbackTitle = "Playback";

const topic = "dev.brewery.Temperature.json";
const sender = "9f86d081884c7d65";
const startMs = Date.UTC(2026, 0, 5);

export async function writeRecording(path: string, messageCount: number): Promise<void> {
  const recorder = await createRecorder({ path });
  const program = { id: sender, name: "probes", host: "cellar", status: "running" } as const;
  await recorder.write({ kind: "program", timeMs: startMs, ...program });
  const encoder = new TextEncoder();
  for (let sequence = 0; sequence < messageCount; sequence++) {
    // Too many different readings for the cache of `export`.
    const reading = { tank: `T${sequence % 20}`, celsius: ((sequence * 7_919) % 30_011) / 1_000 };
    const wait = recorder.write({
      kind: "message",
      timeMs: startMs + 10 * sequence,
      topic,
      payload: encoder.encode(JSON.stringify(reading)),
      sender,
      sequence,
      key: undefined,
      sentAtMs: undefined,
      role: "message",
    });
    if (wait !== undefined) await wait;
  }
  await recorder.close();
}
