/** A replica is killed between the message of a change and its write to the bucket. The page repeats the change. */
import { setTimeout as sleep } from "node:timers/promises";
import { connect } from "plexo/client";
import { expect, onTestFinished, test } from "vitest";
import { makeFolder } from "../../support/console/running-serve.ts";
import { Relay } from "../../support/relay.ts";
import {
  expectAll,
  patiently,
  startProgram,
  startReplica,
  startStream,
  Target,
} from "./settings-site.ts";

async function openLink(url: string) {
  const relay = await Relay.open();
  onTestFinished(() => relay.close());
  const leadTo = (target: string | undefined) => {
    relay.target = target ? { host: "127.0.0.1", port: Number(new URL(target).port) } : undefined;
    relay.cut();
  };
  leadTo(url);
  return { address: `127.0.0.1:${relay.address.port}`, relay, leadTo };
}

async function startSite({ store = "" } = {}) {
  const { url } = await startStream();
  const state = (await startProgram(url)).plexus.state(Target);
  await state.ready;
  const natsLink = await openLink(url);
  const first = await startReplica(`nats://${natsLink.address}?stream=SITE`, { store });
  const pageLink = await openLink(first.url);
  const page = connect(`ws://${pageLink.address}`, { retryMinMs: 20, retryMaxMs: 50 });
  page.on("incident", () => {});
  onTestFinished(() => page.close({ lingerMs: 0 }).catch(() => {}));
  const save = (tank: string, degrees: number) =>
    page.transmit(Target, { tank, degrees }, patiently);
  await save("A", 20);

  /** Kills the first replica when it has published the change, and the state shows `expected`. */
  async function killDuring(change: () => unknown, expected?: object) {
    const writing = natsLink.relay.holdFrom("HPUB $KV");
    // A replica with a file confirms a change without the bucket, and the page would then not repeat it.
    void pageLink.relay.holdFrom('"op":"ack"');
    // A change that is less than 100 ms old gets the version of its arrival.
    const release = pageLink.relay.hold();
    const result = Promise.resolve(change());
    result.catch(() => {});
    await sleep(40);
    release();
    await writing;
    pageLink.leadTo(undefined);
    if (expected) await expectAll([state], expected);
    natsLink.leadTo(undefined);
    await first.plexus.close({ lingerMs: 0 }).catch(() => {});
    await sleep(100);
    return { result };
  }

  /** The killed replica's values are fresh until it counts as silent, so their sender shows the result sooner. */
  async function expectServedBy({ plexus }: typeof first, expected: object) {
    const sendersOf = () => Array.from(state.entries(), ({ sender }) => sender);
    await expect
      .poll(sendersOf)
      .toEqual(Object.keys(expected).map(() => plexus.internals.host.origin.text));
    await expectAll([state], expected);
  }

  return { url, state, page, pageLink, save, killDuring, expectServedBy };
}

test.each(["without files", "with files"])(
  "a save that is repeated at a running replica replaces that of the killed one, %s",
  async (how) => {
    const storeOf = () => (how === "with files" ? makeFolder()("store") : "");
    const { url, state, pageLink, save, killDuring, expectServedBy } = await startSite({
      store: storeOf(),
    });
    const second = await startReplica(url, { store: storeOf() });
    const shown = second.page.state(Target);
    await expectAll([shown], { A: 20 });
    const expected = { A: 21, B: 22 };
    const madeAtMs = Date.now();
    const { result } = await killDuring(() => save("A", 21), { A: 21 });
    // The first attempt is no longer the type's last message.
    await second.set("B", 22);
    // The delay of a snapshot makes a value seem younger, so the two attempts must be further apart.
    await sleep(1_000);

    const repeatedAtMs = Date.now();
    pageLink.leadTo(second.url);
    await result;
    await expectServedBy(second, expected);
    await expectAll([shown], expected);
    expect(state.entry("A").sentAt.getTime()).toBeLessThan(repeatedAtMs);
    await expect.poll(() => Date.now() - state.entry("A").ageMs).toBeLessThan(repeatedAtMs);
    expect(state.entry("A").sentAt.getTime()).toBeGreaterThan(madeAtMs - 100);
  },
);

test.each(["without its file", "with its file"])(
  "a repeated save replaces that of the only replica, which restarts %s",
  async (how) => {
    const store = how === "with its file" ? makeFolder()("store") : "";
    const { url, pageLink, save, killDuring, expectServedBy } = await startSite({ store });
    const { result } = await killDuring(() => save("A", 21), { A: 21 });

    const next = await startReplica(url, { store });
    pageLink.leadTo(next.url);
    await result;
    await expectServedBy(next, { A: 21 });
  },
);

test("a repeated deletion takes effect after all replicas were killed", async () => {
  const { url, state, page, pageLink, killDuring } = await startSite();
  await killDuring(() => page.withdraw(Target, "A"));

  const next = await startReplica(url);
  pageLink.leadTo(next.url);
  await page.close({ lingerMs: Infinity });
  await expectAll([state, next.page.state(Target)], {});
});

test("a repeated save does not replace a newer override that is not in the bucket yet", async () => {
  const { url, state, pageLink, save, killDuring } = await startSite();
  const second = await startReplica(url);
  const shown = second.page.state(Target);
  const link = await openLink(url);
  const { plexus: scheduler } = await startProgram(`nats://${link.address}?stream=SITE`);
  await scheduler.transmit(Target, { tank: "B", degrees: 3 });
  await expectAll([shown], { A: 20, B: 3 });
  const { result } = await killDuring(() => save("A", 21), { A: 21, B: 3 });

  const release = link.relay.hold();
  const overriding = scheduler.transmit(Target, { tank: "A", degrees: 4 });
  pageLink.leadTo(second.url);
  await result;
  release();
  await overriding;
  await expectAll([state, shown], { A: 4, B: 3 });
});
