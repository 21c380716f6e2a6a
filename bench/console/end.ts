/** A sending program of the console's benchmarks. Its parent calls its jobs. */
import process from "node:process";
import { setImmediate, setTimeout as sleep } from "node:timers/promises";
import { type Neuron, openGanglion, Plexus } from "plexo";
import { type Reading, readingNeuron, spikeCelsius } from "./readings.ts";

const tanks = ["A", "B", "C", "D"];
const plexus = new Plexus({ name: `sender ${process.pid}` });
// Types are sent before the console has started.
plexus.on("incident", () => {});
let neurons: Neuron<Reading>[] = [];

function readingOf(index: number): Reading {
  const celsius = Math.round(1_200 + 300 * Math.sin(index / 400) + 20 * Math.random()) / 100;
  return { tank: tanks[index % tanks.length] ?? "", celsius, bar: 1 + (index % 50) / 100 };
}

const jobs = {
  /** @returns The name of the transport, which has its port. */
  async open(url: string, policy?: "block"): Promise<string> {
    const ganglion = await openGanglion(url, policy && { queue: { policy } });
    plexus.infuse(ganglion);
    return ganglion.name;
  },

  /** Sends one message of each type. */
  async announce(first: number, count: number): Promise<null> {
    neurons = Array.from({ length: count }, (_, index) => readingNeuron(first + index));
    for (const neuron of neurons) await plexus.transmit(neuron, readingOf(0));
    return null;
  },

  /** Sends the types round-robin. @returns How many messages it has sent. */
  async send(perSecond: number, durationMs: number): Promise<number> {
    const startMs = performance.now();
    let count = 0;
    while (performance.now() < startMs + durationMs) {
      const dueCount = (Math.min(durationMs, performance.now() - startMs) * perSecond) / 1_000;
      // A sender that is behind must still let its socket write.
      for (const endCount = Math.min(dueCount, count + 500); count < endCount; count++) {
        const neuron = neurons[count % neurons.length];
        if (neuron) await plexus.transmit(neuron, readingOf(Math.floor(count / neurons.length)));
      }
      await (count < dueCount ? setImmediate() : sleep(5));
    }
    await plexus.flush();
    return count;
  },

  /** Sends one type as fast as it is taken, with one spike. */
  async series(number: number, count: number): Promise<null> {
    const neuron = readingNeuron(number);
    await plexus.ready(neuron, { watchers: true, receivers: 1 });
    for (let index = 0; index < count; index++) {
      const reading = readingOf(index);
      const isSpike = index === Math.floor(count / 3);
      await plexus.transmit(neuron, isSpike ? { ...reading, celsius: spikeCelsius } : reading);
    }
    await plexus.flush();
    return null;
  },

  /** Starts sending a new type ten times a second. @returns The wall-clock time of its first message. */
  begin(number: number): number {
    const neuron = readingNeuron(number);
    let index = 0;
    const send = (): void => void plexus.transmit(neuron, readingOf(index++));
    const startMs = Date.now();
    send();
    setInterval(send, 100);
    return startMs;
  },
};

export type Jobs = typeof jobs;

process.on("message", ([name, ...args]: [keyof Jobs, ...never[]]) => {
  // "as": `Sender.call` checks the arguments.
  const job = jobs[name] as (...given: never[]) => unknown;
  void Promise.resolve(job(...args)).then((result) => process.send?.(result));
});
process.on("disconnect", () => process.exit());
