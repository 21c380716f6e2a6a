/** The console orders the values of several publishers as a state does. */
import { Neuron } from "plexo";
import { jsonCodec } from "plexo/json";
import { Monitor } from "plexo/monitor";
import { fileStore } from "plexo/store";
import { expect, test, vi } from "vitest";
import { namespace } from "../../support/console/brewery.ts";
import { openNetwork } from "../../support/console/network.ts";
import { makeFolder } from "../../support/console/running-serve.ts";

const SetPoint = new Neuron("SetPoint", namespace, jsonCodec(), { keep: "tank", durable: true });

test("a newer set-point from a controller whose clock is behind never counts as replaced", async () => {
  const [{ program }, file] = [await openNetwork(), makeFolder()];
  const [a, b] = await Promise.all(
    ["a", "b"].map((name) => program(name, { store: fileStore(file(name)) })),
  );
  const replaced: unknown[] = [];
  const monitor = new Monitor(await program("console"), {
    onEvent: (event) => event.status === "replaced" && replaced.push(event.senderName),
  });
  const state = a.state(SetPoint);
  await a.transmit(SetPoint, { tank: "other" });
  await b.transmit(SetPoint, { tank: "A", celsius: 29 });
  await expect.poll(() => state.entry("A")?.value).toMatchObject({ celsius: 29 });
  await monitor.ready;
  const clock = vi.spyOn(Date, "now").mockReturnValue(Date.now() - 60_000);
  const sent = a.transmit(SetPoint, { tank: "A", celsius: 30 });
  clock.mockRestore();
  await sent;
  await expect.poll(() => replaced).not.toEqual([]);
  expect(replaced).toEqual(["b"]);
});
