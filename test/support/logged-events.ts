/** Reads what a log has of one topic, whose payloads have a number `n`. */
import { type MonitorEvent, openRecording } from "../../src/record/index.ts";

export async function readLog(path: string, topic: string) {
  const events: MonitorEvent[] = [];
  await using recording = await openRecording(path);
  for await (const batch of recording.batches({ topics: [topic] })) events.push(...batch);
  const messages = events
    .filter((event) => event.kind === "message")
    .filter(({ role }) => role === "message");
  const numbers = messages.map(
    ({ payload }) => (JSON.parse(Buffer.from(payload).toString()) as { n: number }).n,
  );
  const losses = events.filter(({ kind }) => kind === "loss");
  return { messages, numbers: numbers.sort((one, other) => one - other), losses };
}
