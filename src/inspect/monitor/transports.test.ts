/** A monitor beside programs, on each transport that a simulated host has. */
import { openGanglion } from "plexo";
import { describe, expect, test } from "vitest";
import {
  Door,
  observeAt,
  startProgram,
  Tank,
  tankText,
} from "../../../test/support/monitor/observed.ts";
import {
  expectEachEventOnce,
  expectLateTransportToWork,
} from "../../../test/support/monitor/scenarios.ts";
import { useSimulatedHost } from "../../../test/support/simulated/host.ts";
import { quietPlexus } from "../../../test/support/wired.ts";

useSimulatedHost();

describe.each(["pair", "pubsub", "multicast"])("over %s", (transport) => {
  test("the snapshot, messages, marks, withdrawals and the end of a program are reported once each", async () => {
    await expectEachEventOnce(transport, "cellar running");
  });

  test("a monitor may get its transport later", async () => {
    await expectLateTransportToWork(transport, "cellar running");
  });
});

test("send keeps a value for programs that start later, and the monitor reports it", async () => {
  const { url } = await startProgram("multicast", async (early) => {
    await early.transmit(Tank, { tank: "A", celsius: 1 });
    await early.transmit(Door, "open");
  });
  const { monitor, all, until } = await observeAt(url);
  await expect.poll(() => monitor.network.types).toHaveLength(2);
  const payload = Tank.codec.encode({ tank: "B", celsius: 2 });
  await expect(monitor.send(Tank.name, payload)).rejects.toThrow("needs a key");
  await expect(monitor.send(Door.name, payload, { key: "B" })).rejects.toThrow("no keys");
  await monitor.send(Tank.name, payload, { key: "B" });
  await monitor.send(Door.name, Door.codec.encode("shut"));
  await until(`message ${tankText("B", 2)}`);

  const late = quietPlexus({ ganglia: [await openGanglion(url)] });
  const [tanks, doors] = [late.state(Tank), late.state(Door)];
  await expect.poll(() => tanks.entry("B")).toMatchObject({ sender: monitor.id, isStale: false });
  await expect.poll(() => doors.all().map(({ value }) => value)).toContain("shut");
  expect(all("message").filter(({ sender }) => sender === monitor.id)).toHaveLength(2);
});
