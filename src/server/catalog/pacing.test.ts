import { setImmediate as nextTick } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { Neuron, Plexus, stringCodec } from "../../index.ts";
import { Monitor } from "../../inspect/monitor/monitor.ts";
import { paceFirstMessages } from "./pacing.ts";

test("only the first messages of many types are spread over ticks, and keep their order", async () => {
  const plexus = new Plexus();
  const topics: string[] = [];
  const monitor = new Monitor(plexus, {
    onlyMessages: true,
    onEvent: (event) => void (event.kind === "message" && topics.push(event.topic)),
  });
  onTestFinished(() => monitor.close().then(() => plexus.close()));
  paceFirstMessages(monitor);
  const types = Array.from(
    { length: 300 },
    (_, index) => new Neuron(`T${index}`, "a", stringCodec),
  );
  const mostInOneTick = async () => {
    await Promise.all(types.map((type) => plexus.transmit(type, "")));
    let most = topics.length;
    while (topics.length < types.length) {
      const before = topics.length;
      await nextTick();
      most = Math.max(most, topics.length - before);
    }
    expect(topics.splice(0)).toEqual(types.map(({ name }) => name));
    return most;
  };
  expect(await mostInOneTick()).toBe(50);
  expect(await mostInOneTick()).toBe(300);
});
