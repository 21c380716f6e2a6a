/** What the processes of the benchmark do: one is the server, one has the devices, and one both readers. */
import { once } from "node:events";
import { createServer } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { plexo } from "./plexo.ts";
import type { Addresses, Ask, Reading } from "./rival.ts";
import { socketIo } from "./socket-io.ts";
import type { FirstRequests } from "./table.ts";

const rivals = { "Socket.IO": socketIo, ClientServer: plexo, "plexo serve --log": plexo };
export type ServerName = keyof typeof rivals;

const publishIntervalMs = 5_000;
const requestIntervalMs = 200;
const firstRequestCount = 20;
/** Beside the permanent devices, five temporary ones join each second, and five leave. */
const temporary = { prefix: "temporary-", intervalMs: 200, lifeMs: 4_000 } as const;
/** After an outage, readings can be fresh for a moment before the old connections end. */
const settleSeconds = 5;

const readers: { readonly fresh: Set<string>; readonly ask: Ask }[] = [];
let staleCount = 0;

const idOf = (index: number): string => `device-${index}`;
const readingOf = (id: string): Reading => ({ id, celsius: Math.round(200 * Math.random()) / 10 });

export const deviceJobs = {
  async serveDevices(name: ServerName, addresses: Addresses): Promise<void> {
    const server = createServer();
    await rivals[name].serve(server, addresses);
    await once(server.listen(addresses.port, "127.0.0.1"), "listening");
  },

  /** Starts up to 1,000 devices a second, and spreads their later readings evenly. */
  async startDevices(name: ServerName, addresses: Addresses, count: number): Promise<void> {
    for (let index = 0; index < count; index++) {
      const id = idOf(index);
      const device = rivals[name].connectDevice(id, addresses);
      const measure = (): void => device.publish(readingOf(id));
      measure();
      setTimeout(() => setInterval(measure, publishIntervalMs), Math.random() * publishIntervalMs);
      if (index % 100 === 99) await sleep(100);
    }
  },

  async startReplacingDevices(name: ServerName, addresses: Addresses): Promise<void> {
    let count = 0;
    setInterval(() => {
      const id = `${temporary.prefix}${count++}`;
      const device = rivals[name].connectDevice(id, addresses);
      device.publish(readingOf(id));
      setTimeout(() => device.close(), temporary.lifeMs);
    }, temporary.intervalMs);
  },

  async startReaders(name: ServerName, addresses: Addresses): Promise<void> {
    for (const kind of ["node", "page"] as const) {
      const fresh = new Set<string>();
      const ask = await rivals[name].follow(kind, addresses, (id, isFresh) => {
        if (id.startsWith(temporary.prefix)) return;
        if (isFresh) fresh.add(id);
        else if (fresh.delete(id)) staleCount += 1;
      });
      readers.push({ fresh, ask });
    }
  },

  /** @returns The seconds until all devices are fresh at both readers; null after `limitSeconds`. */
  async untilFresh(count: number, limitSeconds: number): Promise<number | null> {
    const startMs = performance.now();
    const seconds = (): number => (performance.now() - startMs) / 1_000;
    while (readers.some(({ fresh }) => fresh.size < count)) {
      if (seconds() > limitSeconds) return null;
      await sleep(20);
    }
    return seconds();
  },

  /** Like `untilFresh`, but the readings must also stay fresh. */
  async untilSettled(count: number, limitSeconds: number): Promise<number | null> {
    const startMs = performance.now();
    const seconds = (): number => (performance.now() - startMs) / 1_000;
    while (seconds() < limitSeconds) {
      if ((await deviceJobs.untilFresh(count, limitSeconds - seconds())) === null) break;
      const [freshSeconds, countBefore] = [seconds(), staleCount];
      await sleep(1_000 * settleSeconds);
      if (staleCount === countBefore) return freshSeconds;
    }
    return null;
  },

  /** How often a fresh reading has turned stale. */
  async staleCount(): Promise<number> {
    return staleCount;
  },

  async forgetReadings(): Promise<void> {
    for (const { fresh } of readers) fresh.clear();
  },

  /** Both readers send requests to random devices. @returns Whether each got its reply. */
  async askDevices(count: number, seconds: number): Promise<boolean[]> {
    const outcomes: Promise<boolean>[] = [];
    const endMs = performance.now() + 1_000 * seconds;
    while (performance.now() < endMs) {
      for (const { ask } of readers)
        outcomes.push(isAnswered(ask, idOf(Math.floor(Math.random() * count))));
      await sleep(requestIntervalMs);
    }
    return await Promise.all(outcomes);
  },

  /** A new program sends requests to the devices that joined last. The time of the first includes its connection. */
  async askAsNewProgram(
    name: ServerName,
    addresses: Addresses,
    count: number,
  ): Promise<FirstRequests> {
    const ask = await rivals[name].connectRequester(addresses);
    const startMs = performance.now();
    const outcomes = [isAnswered(ask, idOf(count - 1))];
    const replied = outcomes[0]?.then((isReply) => (isReply ? performance.now() - startMs : null));
    while (outcomes.length < firstRequestCount) {
      await sleep(requestIntervalMs);
      outcomes.push(isAnswered(ask, idOf(count - 1 - outcomes.length)));
    }
    return { replyMs: (await replied) ?? null, outcomes: await Promise.all(outcomes) };
  },
};

async function isAnswered(ask: Ask, id: string): Promise<boolean> {
  try {
    return (await ask({ id, celsius: 12 })).id === id;
  } catch (cause) {
    console.error(`${id}: ${String(cause)}`);
    return false;
  }
}
