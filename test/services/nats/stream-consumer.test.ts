/** How a consumer of a stream starts if the server answers late, or not at all. */
import { jetstreamManager } from "@nats-io/jetstream";
import { connect as connectBare } from "@nats-io/transport-node";
import { expect, onTestFinished, test, vi } from "vitest";
import { countNeuron, sendCounts } from "../../../src/testing/ganglion/fixtures.ts";
import { until } from "../../../src/testing/until.ts";
import { join, manage, streamName as name } from "./brewery.ts";
import { startServer } from "./server.ts";

/** Lets a test act between the server's creation of the next consumer and its reply. */
async function afterNextCreation(address: string, act: () => unknown): Promise<void> {
  const connection = await connectBare({ servers: address });
  onTestFinished(() => connection.close());
  const api = Object.getPrototypeOf((await jetstreamManager(connection)).consumers);
  const { add } = api;
  // oxlint-disable-next-line typescript/no-misused-promises -- The prototype has no type.
  const spy = vi.spyOn(api, "add").mockImplementation(async function (...args) {
    if (args[1].durable_name === "plexo-updates-subjects") return await add.apply(this, args);
    spy.mockRestore();
    const info = await add.apply(this, args);
    await act();
    return info;
  });
}

test("a consumer that the server has created without answering starts at the next attempt", async () => {
  const server = await startServer({ jetstream: true });
  const [sender, receiver] = [await join(server), await join(server)];
  await afterNextCreation(server.address, async () => {
    await sendCounts(sender.ganglion, 1);
    await sender.ganglion.flush();
    throw new Error("timeout");
  });
  const got: number[] = [];
  await receiver.ganglion.react(countNeuron, (count) => void got.push(count)).ready;
  await until("what was sent meanwhile has come", () => got.length === 1);
  expect(receiver.incidents.map(({ message }) => message)).toEqual([
    expect.stringContaining("timeout"),
  ]);
});

test("a consumer that ends during its start takes nothing, and is removed from the server", async () => {
  const server = await startServer({ jetstream: true });
  const [sender, receiver] = [await join(server), await join(server)];
  let hasEnded = false;
  await afterNextCreation(server.address, () => {
    subscription.unsubscribe();
    hasEnded = true;
  });
  const subscription = receiver.ganglion.react(countNeuron, () => {});
  await subscription.ready;
  await sendCounts(sender.ganglion, 1);
  await sender.ganglion.flush();
  expect(hasEnded).toBe(true);
  const { consumers } = await manage(server.address);
  await expect.poll(() => consumers.list(name).next()).toEqual([]);
  expect(receiver.ganglion.stats().received).toBe(0);
});
