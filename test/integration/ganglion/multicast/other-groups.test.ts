import process from "node:process";
import { expect, onTestFinished, test } from "vitest";
import { jsonCodec } from "../../../../src/codec/json.ts";
import { Namespace } from "../../../../src/core/namespace.ts";
import { Neuron } from "../../../../src/core/neuron.ts";
import { agreementChannels } from "../../../../src/protocol/consensus/messages/channel.ts";
import { until } from "../../../../src/testing/until.ts";
import { openPlexus } from "../../../support/joined.ts";
import { incidentsAt, MulticastNodes } from "../../../support/multicast-nodes.ts";
import { needs } from "../../../support/platform.ts";

const home = new Namespace("dev.plexo.test");
const Door = new Neuron("Door", home, jsonCodec(), { keep: ({ name }) => name });
const Count = new Neuron("Count", home, jsonCodec());

/** Binds the wildcard address, as on Windows. Linux then delivers every group on the port, as Wine does. */
function bindAsOnWindows(): void {
  needs("Linux");
  const { platform } = process;
  Object.defineProperty(process, "platform", { value: "win32" });
  onTestFinished(() => void Object.defineProperty(process, "platform", { value: platform }));
}

test("messages of groups that a socket has not joined are ignored without an incident", async () => {
  bindAsOnWindows();
  const nodes = await MulticastNodes.create();
  const both = [nodes.make(), nodes.make()];
  const incidents = both.map(incidentsAt);
  const [sender, receiver] = both.map((node) => openPlexus({ ganglia: [node] }));
  const counts = [];
  receiver.react(Count, (count) => void counts.push(count));
  await sender.ready(Count);
  await sender.transmit(Door, { name: "front" });
  const doors = receiver.state(Door);
  await until("the kept value has arrived", () => doors.entry("front") !== undefined);
  for (const count of [1, 2, 3]) await sender.transmit(Count, count);
  await until("the last message has arrived", () => counts.includes(3));
  expect(counts).toEqual([1, 2, 3]);
  expect(incidents.flat()).toEqual([]);
  expect(both.map((node) => node.stats().dropped.malformed ?? 0)).toEqual([0, 0]);
  expect(both[1].refusals.otherGroup).toBeGreaterThan(0);
});

test("a sender's silent source in another group does not hold its messages back", async () => {
  bindAsOnWindows();
  const nodes = await MulticastNodes.create();
  const [sender, receiver] = [await nodes.open(), await nodes.open()];
  const counts = [];
  const incidents = incidentsAt(receiver);
  await receiver.react(Count, (count) => void counts.push(count)).ready;
  await sender.ready(Count);
  const silent = await sender.node.join("239.254.0.1");
  await silent.openSource();
  await until("each socket has received it", () => {
    silent.introduce();
    return [...receiver.node.channels].every(({ openSources }) =>
      openSources.includes(silent.source),
    );
  });
  await sender.transmit(Count, 1);
  await until("it has arrived", () => counts.length > 0);
  expect(receiver.stats().dropped).toEqual({});
  expect(incidents).toEqual([]);
});

test("a malformed message with the topic of a control group is still reported", async () => {
  bindAsOnWindows();
  const nodes = await MulticastNodes.create();
  const [node, other] = [await nodes.open(), await nodes.open()];
  other.on("incident", () => {});
  const incidents = incidentsAt(node);
  const [channel] = other.node.channels;
  await channel.send([new TextEncoder().encode(agreementChannels[0].topic), Uint8Array.of(1)]);
  await until("it is reported", () => incidents.length > 0);
  expect(incidents).toMatchObject([{ kind: "dropped", reason: "malformed" }]);
});
