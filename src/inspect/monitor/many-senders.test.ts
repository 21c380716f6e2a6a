/** Beyond 64 senders of a type, readers of descriptions pause between their comparisons. */
import type { Plexus } from "plexo";
import { expect, test } from "vitest";
import { Count, observe, observerPlexus } from "../../../test/support/monitor/observed.ts";
import { sleep, useSimulatedHost } from "../../../test/support/simulated/host.ts";
import { quietPlexus, wire } from "../../../test/support/wired.ts";

useSimulatedHost();

const senderCount = 70;

async function addSenders(observer: Plexus): Promise<void> {
  for (let index = 0; index < senderCount; index++) {
    const sender = quietPlexus({ name: `sensor ${index}` });
    await wire(sender, observer);
    await sender.transmit(Count, index);
    await sleep(5);
  }
  await sleep(1_000);
}

test("each sender is reported once, despite a listener that throws", { tags: "long" }, async () => {
  const { plexus, monitor, all } = observe(observerPlexus());
  let lastCount = 0;
  monitor.network.on("change", (change) => {
    if (change.kind === "type") lastCount = change.type?.senders.length ?? 0;
    throw new Error("a bug in the listener");
  });
  await addSenders(plexus);
  expect(lastCount).toBe(senderCount);
  const described = all("type").filter(({ sender, schema }) => sender && schema);
  expect(described).toHaveLength(senderCount);
  expect(new Set(described.map(({ sender }) => sender)).size).toBe(senderCount);
  expect(new Set(described.map(({ schema }) => schema)).size).toBe(1);
});
