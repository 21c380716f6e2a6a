import { expect, test } from "vitest";
import { jsonCodec } from "../../../src/codec/json.ts";
import { Namespace } from "../../../src/core/namespace.ts";
import { Neuron } from "../../../src/core/neuron.ts";
import { InprocGanglion } from "../../../src/ganglion/inproc.ts";
import { quietPlexus, untilStatus, wire } from "../../support/wired.ts";

const Door = new Neuron("Door", new Namespace("dev.home"), jsonCodec(), {
  keep: ({ name }) => name,
});

async function gatewayAndPanel() {
  const devices = new InprocGanglion();
  const [gateway, panel] = [quietPlexus({ ganglia: [devices] }), quietPlexus()];
  await wire(gateway, panel);
  return { devices, gateway, panel, sender: gateway.senderFor(devices) };
}

test("a ganglion's value is kept and sent everywhere, except back to it", async () => {
  const { devices, panel, sender } = await gatewayAndPanel();
  const returned = [];
  devices.react(Door, (door) => void returned.push(door));
  await sender.transmit(Door, { name: "front" });
  await untilStatus(panel.state(Door), "front", "fresh");
  expect(returned).toEqual([]);
});

test("a replayed value reaches states, and handlers with kept once it is fresh", async () => {
  const { gateway, panel, sender } = await gatewayAndPanel();
  const [plain, kept] = [[], []];
  panel.react(Door, ({ name }) => void plain.push(name));
  panel.react(Door, ({ name }) => void kept.push(name), { kept: true });
  const states = [gateway.state(Door), panel.state(Door)];
  await sender.transmit(Door, { name: "back" });
  for (const state of states) await untilStatus(state, "back", "fresh");
  sender.keepStored(Door, { name: "front" }, { isStale: true });
  for (const state of states) await untilStatus(state, "front", "marked");
  expect(kept).toEqual(["back"]);
  sender.keepStored(Door, { name: "front" }, { isStale: false });
  for (const state of states) await untilStatus(state, "front", "fresh");
  expect(states.map((state) => state.entry("front").isStored)).toEqual([true, true]);
  await expect.poll(() => kept).toEqual(["back", "front"]);
  expect(plain).not.toContain("front");
});
