import { setTimeout as sleep } from "node:timers/promises";
import { openGanglion } from "plexo";
import { Monitor } from "plexo/monitor";
import { expect, onTestFinished, test } from "vitest";
import { openPair, openPlexus } from "../../support/joined.ts";
import { Relay } from "../../support/relay.ts";

test("a program counts as closed if its notice arrives together with a newer description", async () => {
  const uplink = await openGanglion("pair://127.0.0.1:0?bind");
  await uplink.opened;
  const relay = await Relay.open();
  onTestFinished(() => relay.close());
  relay.target = uplink.address;
  const [near, far] = await openPair();
  const hub = openPlexus({ name: "hub", ganglia: [uplink, near] });
  const panel = openPlexus({ name: "panel", ganglia: [far] });
  const link = await openGanglion(`pair://127.0.0.1:${relay.address.port}`);
  const observer = openPlexus({ visibility: "hidden", ganglia: [link] });
  for (const plexus of [hub, panel, observer]) plexus.on("incident", () => {});
  const statuses = [];
  const monitor = new Monitor(observer, {
    onEvent: ({ name, status }) => void (name === "panel" && statuses.push(status)),
  });
  onTestFinished(() => monitor.close());
  await expect.poll(() => statuses).toHaveLength(1);

  relay.stall();
  await panel.close();
  // The hub describes its new peers within half a second.
  await sleep(1_000);
  relay.resume();
  await expect.poll(() => statuses).toHaveLength(2);
  expect(statuses[1]).toBe("closed");
});
