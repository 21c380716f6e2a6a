/** Times the saves of a page, and a command that follows them. */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { Neuron, openGanglion, Plexus, Question, stringCodec } from "plexo";
import { connect } from "plexo/client";
import { ClientServer } from "plexo/client/server";
import { jsonCodec } from "plexo/json";

export const settingsTitle = "Settings";
export const tableHead: readonly string[] = [
  "| settings | all saved, median ms | slowest round, ms | command answered, median ms | slowest round, ms |",
  "| ---: | ---: | ---: | ---: | ---: |",
];

/** @returns A row of the table. */
export async function measure(url: string, count: number, rounds: number): Promise<string> {
  const codec = jsonCodec<{ id: string; target: number }>();
  const Setting = new Neuron("Setting", "dev.bench", codec, { keep: "id", durable: true });
  const Blink = new Question(
    new Neuron("Blink", "dev.bench", stringCodec),
    new Neuron("Blinked", "dev.bench", stringCodec),
  );
  await using server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  await using plexus = new Plexus({ ganglia: [await openGanglion(url)] });
  void new ClientServer(plexus, { server, types: [Setting, Blink] });
  plexus.answer(Blink, (id) => id);
  // "as": the server listens on a port.
  await using page = connect(`ws://127.0.0.1:${(server.address() as AddressInfo).port}`);
  await page.transmit(Setting, { id: "first", target: 0 });
  await page.ask(Blink, "first");

  const savedMs: number[] = [];
  const answeredMs: number[] = [];
  for (let target = 0; target < rounds; target += 1) {
    const startMs = performance.now();
    const saves = Array.from({ length: count }, (_, index) =>
      page.transmit(Setting, { id: `device${index}`, target }),
    );
    await Promise.all([
      Promise.all(saves).then(() => savedMs.push(performance.now() - startMs)),
      page.ask(Blink, "device0").then(() => answeredMs.push(performance.now() - startMs)),
    ]);
  }
  const cells = [count, ...medianAndMax(savedMs), ...medianAndMax(answeredMs)];
  return `| ${cells.map((cell) => Math.round(cell).toLocaleString("en-US")).join(" | ")} |`;
}

function medianAndMax(values: readonly number[]): number[] {
  const sorted = values.toSorted((first, second) => first - second);
  return [sorted[Math.floor(sorted.length / 2)] ?? 0, Math.max(...values)];
}
