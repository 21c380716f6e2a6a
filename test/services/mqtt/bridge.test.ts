/** `plexo bridge` with a real mosquitto. */
import { once } from "node:events";
import { Namespace, Neuron, openGanglion } from "plexo";
import { jsonCodec } from "plexo/json";
import { Reading } from "plexo/mqtt";
import { expect, onTestFinished, test } from "vitest";
import { linesOf, TestShell } from "../../support/cli/shell.ts";
import { quietPlexus } from "../../support/wired.ts";
import { Count, countTopic, join } from "./clients.ts";
import { startHouse } from "./house.ts";

test("a bridge with one URL offers the devices to the programs on that broker", async () => {
  const { broker, announce, retain } = await startHouse();
  await announce("sensor/tank", { stat_t: "tank", unit_of_meas: "°C" });
  await retain("tank", "11");
  const shell = new TestShell();
  const ended = shell.run("bridge", `${broker.url}?discover`, "--topic", "plexo.devices.>");
  const readings = (await join(broker.url)).plexus.state(Reading);
  await expect.poll(() => readings.entry("sensor/tank")?.value.value).toBe(11);
  shell.interrupt();
  expect(await ended).toMatchObject({
    exitCode: 0,
    stderr: expect.stringMatching(/between the devices and mqtt:/),
  });
});

test("a script's message passes a bridge that names its topic; else the remedy is named", async () => {
  const remedy = `--topic "${Count.name}"`;
  const outcomeOf = async (...topics: readonly string[]) => {
    const { send, counts, end, why } = await bridged(topics.flatMap((each) => ["--topic", each]));
    for (const topic of ["zigbee2mqtt/Lamp/set", countTopic, countTopic]) await send(topic, "1");
    const finding = linesOf(await why()).find((each) => String(each.remedy).includes(remedy));
    const { stderr } = await end();
    expect(stderr).not.toContain("Lamp");
    return { counts, finding: finding?.state, warningCount: stderr.split(remedy).length - 1 };
  };
  const all = [outcomeOf(), outcomeOf("plexo.devices.>"), outcomeOf(">", Count.name)];
  expect(await Promise.all(all)).toEqual([
    { counts: [], finding: "wrong", warningCount: 1 },
    { counts: [], finding: "unseen", warningCount: 0 },
    { counts: [1, 1], finding: undefined, warningCount: 0 },
  ]);
});

test("behind a bridge, a script's kept value needs no heartbeats until it expires", async () => {
  const options = { keep: "tank", staleAfterMs: 5_000 };
  const Heat = new Neuron("Heat", new Namespace("dev"), jsonCodec(), options);
  const { plexus, send } = await bridged(["--topic", ">", "--topic", Heat.name]);
  const state = plexus.state(Heat);
  await expect
    .poll(async () => {
      await send("dev/Heat/json", '{"tank":"A"}');
      return state.entry("A")?.isStale;
    })
    .toBe(false);
  await expect.poll(() => state.entry("A").isStale).toBe(true);
  expect(state.entry("A").stale.reason).toBe("expired");
});

/** A subscriber behind a bridge from a broker. */
async function bridged(args: readonly string[]) {
  const { broker, send } = await startHouse();
  const ganglion = await openGanglion("pair://127.0.0.1:0?bind");
  const plexus = quietPlexus({ ganglia: [ganglion] });
  const counts = [];
  plexus.react(Count, (count) => void counts.push(count));
  const url = `pair://127.0.0.1:${ganglion.address.port}`;
  const shell = new TestShell();
  const ended = shell.run("bridge", broker.url, url, ...args);
  const end = () => (shell.interrupt(), ended);
  onTestFinished(end);
  await once(shell.stderr, "data");
  // The bridge has subscribed when a message with an id, which always passes, has arrived.
  const probe = await join(broker.url);
  let isThrough = false;
  plexus.reactRaw("plexo.devices.Probe.json", () => void (isThrough = true));
  await expect
    .poll(() => {
      void probe.plexus.transmitRaw("plexo.devices.Probe.json", Uint8Array.of(0x31));
      return isThrough;
    })
    .toBe(true);
  const why = async () => (await new TestShell().run("why", Count.name, "--via", url)).stdout;
  return { plexus, send, counts, end, why };
}
