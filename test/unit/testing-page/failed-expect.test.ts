import { TestNetwork } from "plexo/testing";
import { expect, test } from "vitest";
import { Cooling, startThermostat, Temperature } from "./brewery.js";

// `test.fails` passes only if the test fails. Remove `.fails` to see the assertion error.
test.fails("the thermostat leaves a tank at 14 °C alone", async () => {
  await using network = new TestNetwork();
  const plexus = await network.join();
  startThermostat(plexus);
  plexus.react(Cooling, ({ isOn }) => expect(isOn).toBe(false));

  await plexus.transmit(Temperature, { tank: "A", celsius: 14 });
});
