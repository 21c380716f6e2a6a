/** Kept values between this version and plexo 0.2, which knows no marks, ages, keys or names. */
import { afterAll, expect, onTestFinished, test } from "vitest";
import { jsonCodec } from "../../../src/codec/json.ts";
import { Namespace } from "../../../src/core/namespace.ts";
import { Neuron } from "../../../src/core/neuron.ts";
import { PairGanglion } from "../../../src/ganglion/pair.ts";
import { anyPort } from "../../support/pubsub-nodes.ts";
import { ReleasedPackage } from "../../support/released-package.ts";
import { quietPlexus, untilStatus } from "../../support/wired.ts";

const released = new ReleasedPackage("e1bdc62a");
afterAll(() => released.remove());
const old = await released.load("index");
const oldJson = await released.load("codec/json");
const keep = ({ name }) => name;
const Door = new Neuron("Door", new Namespace("dev.home"), jsonCodec(), {
  keep,
  staleAfterMs: 600_000,
});
const OldDoor = new old.Neuron("Door", new old.Namespace("dev.home"), oldJson.jsonCodec(), {
  keep,
});

/** A plexus of 0.2, connected to each of the given ones. */
async function oldPlexusAt(...plexuses) {
  const plexus = new old.Plexus({ lingerMs: 200 });
  const incidents = [];
  plexus.on("incident", (incident) => incidents.push(incident));
  onTestFinished(() => plexus.close());
  for (const each of plexuses) {
    const bound = new PairGanglion({ bind: anyPort });
    each.infuse(bound);
    await bound.opened;
    plexus.infuse(await old.openGanglion(`pair://127.0.0.1:${bound.address.port}`));
  }
  return { plexus, incidents };
}

test("a 0.2 subscriber ignores a mark, and misses nothing around it", async () => {
  const hall = quietPlexus({ name: "hall" });
  await hall.transmit(Door, { name: "front" });
  hall.markStale(Door, "front");
  await hall.transmit(Door, { name: "back" });
  const { plexus, incidents } = await oldPlexusAt(hall);
  const doors = plexus.state(OldDoor);
  await expect.poll(() => doors.size, { timeout: 60_000 }).toBe(2);
  hall.markStale(Door, "back");
  await hall.transmit(Door, { name: "cellar" });
  hall.withdraw(Door, "front");
  await expect.poll(() => [...doors.keys()], { timeout: 60_000 }).toEqual(["back", "cellar"]);
  expect(doors.entry("back").isStale).toBe(false);
  expect(incidents.filter(({ reason }) => reason === "malformed")).toEqual([]);
});

test("the values of a 0.2 sender arrive, and get a reason when it closes", async () => {
  const panel = quietPlexus();
  const { plexus } = await oldPlexusAt(panel);
  await plexus.transmit(OldDoor, { name: "front" });
  const doors = panel.state(Door);
  await untilStatus(doors, "front", "fresh");
  await doors.ready;
  await plexus.close();
  await untilStatus(doors, "front", "closed");
  expect(doors.entry("front")).not.toHaveProperty("senderName");
});

test("a 0.2 bridge forwards snapshots with the new details", async () => {
  const [hall, panel] = [quietPlexus({ name: "hall" }), quietPlexus()];
  await hall.transmit(Door, { name: "front" });
  await oldPlexusAt(hall, panel);
  const doors = panel.state(Door);
  await untilStatus(doors, "front", "fresh");
  expect(doors.get("front")).toEqual({ name: "front" });
});
