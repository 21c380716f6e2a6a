/** The scenes about order, `flush` and `close`, behind a full connection. */
import { Plexus } from "plexo";
import type { Driver } from "./driver.ts";
import {
  fillFromProgram,
  fillFromSite,
  image,
  publishThroughStall,
  staysPending,
  upTo,
} from "./fill.ts";
import type { Site } from "./site.ts";
import type { Scene } from "./table.ts";
import { a, b, Cool, Heat, type Reading, Sample, type Type } from "./types.ts";
import type { WayName } from "./ways.ts";

const timeoutMs = 60_000;
/** Each handler of a blocking client has its own thread. */
const inThreads = ["Python, `ws://`", "Python, `mesh://`"] as const;
const oneType = (): Type => Sample;
/** Mostly ordinary messages, which a kept one could overtake. */
const twoTypes = (value: number): Type => (value % 4 === 3 ? Heat : Sample);

/** Subscribes, and returns the list to which the values are added. */
async function valuesAt(reader: Plexus | Driver, ...types: Type[]): Promise<number[]> {
  const values: number[] = [];
  const add = ({ value }: Reading): void => void values.push(value);
  for (const type of types) {
    await (reader instanceof Plexus ? reader.react(type, add).ready : reader.react(type, add));
  }
  return values;
}

/** Like `valuesAt`. Python's schemas differ, so the first message of each type waits for a comparison. */
async function valuesAtProgram(site: Site, driver: Driver, ...types: Type[]): Promise<number[]> {
  const values = await valuesAt(driver, ...types);
  await site.probe(driver);
  for (const type of types) await site.plexus.transmit(type, a);
  await site.expect.poll(() => values).toHaveLength(types.length);
  values.length = 0;
  return values;
}

async function publishTwoTypes(site: Site): Promise<void> {
  const received = await valuesAt(site.plexus, Sample, Heat);
  const driver = await site.start();
  // Python's schemas differ, so the first message of each type waits for a comparison.
  for (const type of [Sample, Heat]) await driver.transmit(type, a);
  await site.expect.poll(() => received).toHaveLength(2);
  const sent = await publishThroughStall(site, driver, twoTypes);
  await site.expect.poll(() => received.slice(2)).toEqual(sent);
  await driver.close();
}

async function receiveTwoTypes(site: Site): Promise<{ sent: number[]; received: number[] }> {
  const driver = await site.start();
  const received = await valuesAtProgram(site, driver, Sample, Heat);
  const { sent } = await fillFromSite(site, twoTypes);
  site.relay.resume();
  await site.expect.poll(() => received.toSorted((one, other) => one - other)).toEqual(sent);
  return { sent, received };
}

/** The site's handler fills the connection, and replies with the number of its messages. */
async function askForImages(site: Site): Promise<{ count: number; countAtReply: number }> {
  const { expect, plexus, relay } = site;
  await plexus.answer(Cool, async ({ tank }) => {
    const { sent, accepted } = await fillFromSite(site, oneType);
    setImmediate(() => relay.resume());
    await accepted;
    return { tank, value: sent.length };
  }).ready;
  const driver = await site.start();
  const received = await valuesAtProgram(site, driver, Sample);
  const { value: count } = await driver.ask(a, timeoutMs);
  const countAtReply = received.length;
  await expect.poll(() => received).toEqual(upTo(count));
  return { count, countAtReply };
}

/** `finish` waits while the connection is full. Once it has returned, the link is no longer needed. */
async function expectDrained(site: Site, finish: "flush" | "close"): Promise<void> {
  const { expect, plexus, relay } = site;
  const received = await valuesAt(plexus, Sample);
  const driver = await site.start();
  const { accepted, blocked } = await fillFromProgram(site, driver, oneType);
  // `close` may refuse the message that has not been accepted yet.
  const settled = blocked.catch(() => {});
  const finishing = driver[finish]();
  expect(await staysPending(finishing), `${finish} waits`).toBe(true);
  relay.resume();
  await finishing;
  relay.stall();
  await expect.poll(() => received.slice(0, accepted.length)).toEqual(accepted);
  relay.resume();
  await settled;
  await driver.close();
}

export const fullScenes: readonly Scene<WayName, Site>[] = [
  {
    promise: "Messages arrive once and in order",
    async run(site) {
      const { expect, plexus, relay, start, probe } = site;
      const atSite = await valuesAt(plexus, Sample);
      const driver = await start();
      const fromDriver = await publishThroughStall(site, driver, oneType);
      await probe(driver);
      await expect.poll(() => atSite).toEqual(fromDriver);
      const atDriver = await valuesAtProgram(site, driver, Sample);
      const { sent: fromSite } = await fillFromSite(site, oneType);
      relay.resume();
      await expect.poll(() => atDriver).toEqual(fromSite);
    },
  },
  {
    promise: "One publisher's order holds across types",
    async run(site) {
      await publishTwoTypes(site);
      const { sent, received } = await receiveTwoTypes(site);
      site.expect(received).toEqual(sent);
    },
    lacks: [{ ways: inThreads, instead: "as publisher", run: publishTwoTypes }],
  },
  {
    promise: "A reply follows earlier messages",
    async run(site) {
      const { count, countAtReply } = await askForImages(site);
      site.expect(countAtReply).toBe(count);
    },
    lacks: [
      {
        ways: inThreads,
        instead: "with asyncio",
        run: async (site) => void (await askForImages(site)),
      },
    ],
  },
  {
    promise: "Flush and close send what is queued",
    async run(site) {
      await expectDrained(site, "flush");
      await expectDrained(site, "close");
    },
    lacks: [
      // A client has no `flush`.
      { ways: ["`plexo/client`"], instead: "yes", run: (site) => expectDrained(site, "close") },
      {
        ways: ["Python, `mesh://`"],
        instead: "to its server",
        async run(site) {
          const { expect, plexus, relay } = site;
          const received = await valuesAt(plexus, Sample);
          await plexus.answer(Cool, () => ({ ...a, value: received.length })).ready;
          const driver = await site.start();
          await driver.transmit(Sample, a);
          await expect.poll(() => received).toHaveLength(1);
          relay.stall();
          await driver.transmit(Sample, b);
          await driver.flush();
          expect(received).toHaveLength(1);
          // The remedy: a request follows the earlier messages.
          const { accepted } = await fillFromProgram(site, driver, oneType);
          const reply = driver.ask(a, timeoutMs);
          relay.resume();
          expect((await reply).value).toBeGreaterThanOrEqual(2 + accepted.length);
          await driver.close();
          // The kernel has enlarged the buffers of that connection, which could now take all images.
          const second = await site.start();
          received.length = 0;
          await second.transmit(Sample, a);
          await expect.poll(() => received).toHaveLength(1);
          relay.stall();
          await second.transmit(Sample, ...upTo(30).map(image));
          await expect(second.close()).rejects.toThrow("messages may be lost");
        },
      },
    ],
  },
];
