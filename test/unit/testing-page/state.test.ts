import { TestNetwork } from "plexo/testing";
import { expect, onTestFinished, test } from "vitest";
import { Cooling, startThermostat, Temperature } from "./brewery.js";

test("the thermostat cools a warm tank until it is cold", async () => {
  const network = new TestNetwork();
  onTestFinished(() => network.close());
  const plexus = await network.join();
  startThermostat(plexus);

  const cooling = plexus.state(Cooling);
  const changes: unknown[] = [];
  cooling.on("change", ({ value }) => changes.push(value?.isOn));

  for (const celsius of [14, 10]) {
    await plexus.transmit(Temperature, { tank: "A", celsius });
    await network.settle();
  }

  expect(changes).toEqual([true, false]);
  expect(cooling.fresh("A")).toEqual({ tank: "A", isOn: false });
});
