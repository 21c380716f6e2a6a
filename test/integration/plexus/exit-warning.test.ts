import { Plexus } from "plexo";
import { expect, test } from "vitest";
import { exitWarning, expectExitWarning, stderrAtExit } from "../../support/exit-cases.ts";
import { freePort } from "../../support/free-port.ts";

test.each([
  ["pair://ADDRESS?bind", "pair://ADDRESS"],
  ["pubsub://127.0.0.1:0?peers=ADDRESS", "pubsub://ADDRESS"],
  ["ws://ADDRESS/?bind", "ws://ADDRESS/"],
])("an exit names the topics in the write buffer for %s", async (receiver, sender) => {
  const address = `127.0.0.1:${await freePort()}`;
  await expectExitWarning(receiver.replace("ADDRESS", address), sender.replace("ADDRESS", address));
});

test("many plexuses with queued messages share one line and one listener", async () => {
  const stderr = await stderrAtExit(`
    for (let count = 0; count < 12; count++) {
      const plexus = await Plexus.open("pair://127.0.0.1:0?bind");
      await plexus.transmit(Last, 1);
    }
    await new Promise(setImmediate)`);
  expect(stderr).toBe(exitWarning);
});

test("an exit is silent about closed transports, sent messages and control messages", async () => {
  const url = `pair://127.0.0.1:${await freePort()}`;
  await using echo = await Plexus.open(`${url}?bind`);
  echo.reactRaw("dev.First.json", (bytes) => echo.transmitRaw("dev.Last.json", bytes));
  const stderr = await stderrAtExit(`
    const closed = await Plexus.open("pair://127.0.0.1:0?bind");
    closed.on("incident", () => {});
    await closed.transmit(Last, 1);
    await closed.close({ lingerMs: 0 });
    const plexus = await Plexus.open("${url}");
    await plexus.transmit(First, 1);
    await new Promise((resolve) => plexus.react(Last, resolve));
    void plexus.flush();
    for (let count = 0; count < 20; count++) await undefined`);
  expect(stderr).toBe("");
});

test("a plexus that has sent a message can be collected without close", async () => {
  const stderr = await stderrAtExit(`
    const { CustomGanglion } = await import("plexo/custom");
    const reference = await (async () => {
      const plexus = new Plexus({ ganglia: [new CustomGanglion({ send() {} })] });
      // A neuron refers to the plexus that has used it, so this one must not outlive it.
      await plexus.transmit(new Neuron("Own", "dev", jsonCodec()), 1);
      return new WeakRef(plexus);
    })();
    while (reference.deref() !== undefined) {
      await new Promise(setImmediate);
      gc();
    }`);
  expect(stderr).toBe("");
});
