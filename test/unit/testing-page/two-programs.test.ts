import { TestNetwork } from "plexo/testing";
import { expect, onTestFinished, test } from "vitest";
import { Cooling, startThermostat, Temperature } from "./brewery.js";

test("a late panel gets the state, and sees when the thermostat exits", async () => {
  const network = new TestNetwork();
  onTestFinished(() => network.close());
  const thermostat = await network.join({ name: "thermostat" });
  startThermostat(thermostat);
  await thermostat.transmit(Temperature, { tank: "A", celsius: 14 });

  const panel = await network.join({ name: "panel" });
  const cooling = panel.state(Cooling);
  await cooling.ready;
  expect(cooling.entry("A")).toMatchObject({ value: { isOn: true }, isStale: false });

  await thermostat.close();
  await network.settle();
  expect(cooling.entry("A")).toMatchObject({ value: { isOn: true }, isStale: true });
});
