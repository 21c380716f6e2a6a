/** A change reaches the bucket after a newer one, because its server or program was cut off. */
import { expect, onTestFinished, test } from "vitest";
import { serverStoresOf } from "../../../src/plexus/kept/server-stores.ts";
import { makeFolder } from "../../support/console/running-serve.ts";
import { Relay } from "../../support/relay.ts";
import {
  expectAll,
  startProgram,
  startReplica,
  startStream,
  Target,
  topic,
} from "./settings-site.ts";

async function startSite() {
  const { nats, url } = await startStream();
  const { plexus } = await startProgram(url);
  const state = plexus.state(Target);
  await state.ready;
  const [bucket] = serverStoresOf(plexus.internals.host, topic);

  async function openLink() {
    const relay = await Relay.open();
    onTestFinished(() => relay.close());
    const restore = () => {
      relay.target = { host: "127.0.0.1", port: nats.port };
    };
    const cut = () => {
      relay.target = undefined;
      relay.cut();
    };
    restore();
    return { url: `nats://127.0.0.1:${relay.address.port}?stream=SITE`, relay, cut, restore };
  }

  async function readEntry() {
    const { writer, impulse } = await bucket.read(topic, "A");
    const degrees = impulse ? Target.codec.decode(impulse.bytes).degrees : "deleted";
    return { isRecord: writer !== undefined, degrees };
  }

  async function expectEntry(degrees: number | "deleted") {
    await expect.poll(readEntry).toEqual({ isRecord: true, degrees });
  }

  return { url, state, openLink, expectEntry };
}

test.each(["reconnects", "restarts with its file"])(
  "a save outlasts an override and a server that knows only an older deletion, if its server %s",
  async (how) => {
    const { url, state, openLink, expectEntry } = await startSite();
    const [writerLink, otherLink] = [await openLink(), await openLink()];
    const store = how === "reconnects" ? "" : makeFolder()("store");
    const writer = await startReplica(writerLink.url, { store });
    const other = await startReplica(otherLink.url);
    const { plexus: scheduler } = await startProgram(url);
    await other.set("A", 20);
    await other.remove("A");

    otherLink.cut();
    await writer.set("A", 21);
    await expectEntry(21);
    await scheduler.transmit(Target, { tank: "A", degrees: 4 });
    await expectAll([state, writer.page.state(Target)], { A: 4 });
    if (how === "reconnects") writerLink.cut();
    else await writer.plexus.close();
    scheduler.withdraw(Target, "A");
    await scheduler.flush();
    otherLink.restore();
    await expectAll([other.page.state(Target)], { A: 21 });

    if (how === "reconnects") writerLink.restore();
    else await startReplica(url, { store });
    await expectEntry(21);
    await expectAll([state, other.page.state(Target)], { A: 21 });
  },
);

test.each(["save", "save after a deletion"])(
  "a %s outlasts a deploy, although an older override has reached the bucket later",
  async (what) => {
    const { url, state, openLink, expectEntry } = await startSite();
    const link = await openLink();
    const replica = await startReplica(url);
    const { plexus: scheduler } = await startProgram(link.url, { store: makeFolder()("store") });
    await scheduler.transmit(Target, { tank: "A", degrees: 3 });
    await scheduler.flush();

    // With a file, `transmit` does not wait for the bucket.
    const release = link.relay.hold();
    await scheduler.transmit(Target, { tank: "A", degrees: 4 });
    if (what !== "save") await replica.remove("A");
    await replica.set("A", 21);
    release();
    await scheduler.flush();
    await expectEntry(21);

    const next = await startReplica(url);
    await expectAll([next.page.state(Target)], { A: 21 });
    await replica.plexus.close();
    await expectAll([state, next.page.state(Target)], { A: 21 });
  },
);

test("a state that misses the marker of an override shows the returned setting", async () => {
  const { url, openLink, expectEntry } = await startSite();
  const link = await openLink();
  const replica = await startReplica(url);
  const store = makeFolder()("store");
  const { plexus: scheduler } = await startProgram(url, { store });
  await replica.set("A", 21);
  await scheduler.transmit(Target, { tank: "A", degrees: 4 });
  await expectAll([replica.page.state(Target)], { A: 4 });
  // Its override is now only in the bucket.
  await scheduler.close();
  const reader = (await startProgram(link.url)).plexus.state(Target);
  await expect.poll(() => reader.entry("A")?.stale?.reason).toBe("restored");

  link.cut();
  const { plexus: next } = await startProgram(url, { store });
  next.withdraw(Target, "A");
  await next.flush();
  await expectEntry(21);
  link.restore();
  await expectAll([reader], { A: 21 });
});

test.each(["save", "deletion"])(
  "a %s outlasts an override that begins and ends while its server is cut off",
  async (change) => {
    const { url, state, openLink, expectEntry } = await startSite();
    const link = await openLink();
    const replica = await startReplica(link.url, { store: makeFolder()("store") });
    const other = await startReplica(url);
    const { plexus: scheduler } = await startProgram(url);
    const states = [state, replica.page.state(Target), other.page.state(Target)];
    await replica.set("A", 20);
    await expectAll(states, { A: 20 });
    await expectEntry(20);

    link.cut();
    if (change === "save") await replica.clientServer.transmit(Target, { tank: "A", degrees: 21 });
    else await replica.clientServer.withdraw(Target, "A");
    await scheduler.transmit(Target, { tank: "A", degrees: 4 });
    scheduler.withdraw(Target, "A");
    await scheduler.flush();
    await expectEntry(20);

    link.restore();
    await expectEntry(change === "save" ? 21 : "deleted");
    await expectAll(states, change === "save" ? { A: 21 } : {});
  },
);
