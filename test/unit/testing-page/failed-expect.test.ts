import { TestNetwork } from "plexo/testing";
import { expect, test } from "vitest";
import { Cooling, startThermostat, Temperature } from "./brewery.js";

test("a failed assertion in a reactant reaches the test", async () => {
  await using network = new TestNetwork();
  const plexus = await network.join();
  startThermostat(plexus);
  plexus.react(Cooling, ({ isOn }) => expect(isOn).toBe(false));

  await plexus.transmit(Temperature, { tank: "A", celsius: 14 });
  await expect(network.settle()).rejects.toThrow("expected true to be false");
});
