/** The far end of a scene: a plexus with the server of one way, behind a link that can fail. */
import { Plexus } from "plexo";
import type { ExpectStatic, TestContext } from "vitest";
import { Relay } from "../../support/relay.ts";
import { Disk } from "./disk.ts";
import type { Driver, Way } from "./driver.ts";
import { a, Probe, type Reading, type Type } from "./types.ts";

export interface Site {
  /** The ways of a scene run concurrently, so each needs the `expect` of its own test. */
  readonly expect: ExpectStatic;
  readonly plexus: Plexus;
  readonly reports: readonly string[];
  readonly relay: Relay;
  readonly disk: Disk;
  /** Starts a program, and waits until its messages arrive. Subscribe before that. */
  readonly start: (options?: { sleeps: boolean }) => Promise<Driver>;
  /** Waits for a new message of the program. What it has sent earlier has then reached the site. */
  readonly probe: (driver: Driver) => Promise<void>;
  /** True while further messages to the program wait in a send queue. */
  readonly isFull: () => boolean;
  /** Breaks the link, and refuses new connections. */
  readonly cut: () => Promise<void>;
  readonly restore: () => Promise<void>;
}

export async function openSite(way: Way, { expect, onTestFinished }: TestContext): Promise<Site> {
  const defer = (cleanUp: () => unknown): void =>
    onTestFinished(async () => void (await cleanUp()));
  const disk = new Disk();
  defer(() => disk.remove());
  const plexus = new Plexus({ name: "site", store: disk.newStore(), lingerMs: 0 });
  defer(() => plexus.close());
  const reports: string[] = [];
  plexus.on("incident", ({ message }) => void reports.push(message));
  const entrance = await way.listen(plexus);
  defer(() => entrance.close());
  const relay = await Relay.open();
  defer(() => relay.close());
  relay.target = { host: "127.0.0.1", port: entrance.port };

  const probes = await collect(plexus, Probe);
  let probeCount = 0;
  async function probe(driver: Driver): Promise<void> {
    const reading = { ...a, tank: `${probeCount++}` };
    await expect
      .poll(() => driver.transmit(Probe, reading).then(() => probes))
      .toContainEqual(reading);
  }

  return {
    expect,
    plexus,
    reports,
    relay,
    disk,
    probe,
    isFull: () => entrance.isFull(),
    async start({ sleeps } = { sleeps: false }) {
      const url = entrance.urlThrough(Number(relay.address.port));
      const driver = await way.start({ url, sleeps, defer, newStore: () => disk.newStore() });
      await probe(driver);
      return driver;
    },
    async cut() {
      relay.target = undefined;
      relay.cut();
      await entrance.suspend?.();
    },
    async restore() {
      await entrance.resume?.();
      relay.target = { host: "127.0.0.1", port: entrance.port };
    },
  };
}

/** Subscribes, and returns the list to which the messages are added. */
export async function collect(reader: Plexus | Driver, type: Type): Promise<Reading[]> {
  const readings: Reading[] = [];
  const add = (reading: Reading): void => void readings.push(reading);
  await (reader instanceof Plexus ? reader.react(type, add).ready : reader.react(type, add));
  return readings;
}
