/** `plexo bridge` with a real mosquitto. */
import { Reading } from "plexo/mqtt";
import { expect, test } from "vitest";
import { TestShell } from "../../support/cli/shell.ts";
import { join } from "./clients.ts";
import { startHouse } from "./house.ts";

test("a bridge with one URL offers the devices to the programs on that broker", async () => {
  const { broker, announce, retain } = await startHouse();
  await announce("sensor/tank", { stat_t: "tank", unit_of_meas: "°C" });
  await retain("tank", "11");
  const shell = new TestShell();
  const ended = shell.run("bridge", `${broker.url}?discover`, "--topic", "plexo.devices.>");
  const readings = (await join(broker.url)).plexus.state(Reading);
  await expect.poll(() => readings.get("sensor/tank")?.value).toBe(11);
  shell.interrupt();
  expect(await ended).toMatchObject({
    exitCode: 0,
    stderr: expect.stringMatching(/between the devices and mqtt:/),
  });
});
