import { expect, test, vi } from "vitest";
import { jsonCodec } from "../../../../src/codec/json.ts";
import { Namespace } from "../../../../src/core/namespace.ts";
import { Neuron } from "../../../../src/core/neuron.ts";
import { ControlPlane } from "../../../../src/ganglion/multicast/control-plane.ts";
import { NodeSockets } from "../../../../src/ganglion/multicast/node-sockets.ts";
import { until } from "../../../../src/testing/until.ts";
import { TransportError } from "../../../../src/util/errors.ts";
import { incidentsAt, MulticastNodes } from "../../../support/multicast-nodes.ts";

const Count = new Neuron("Count", new Namespace("dev.plexo.test"), jsonCodec<number>());

test("types use a new address of the host, even while the control groups cannot be joined there", async () => {
  const opened = vi.spyOn(NodeSockets.prototype, "open");
  const nodes = await MulticastNodes.create();
  const sender = await nodes.open();
  const [uplink] = opened.mock.contexts as NodeSockets[];
  opened.mockRestore();
  const receiver = await nodes.open();
  const got: number[] = [];
  await receiver.react(Count, (count) => void got.push(count)).ready;
  await sender.ready(Count, { receivers: 1 });
  await sender.transmit(Count, 1);
  await until("it has come", () => got.length === 1);

  const incidents = incidentsAt(sender);
  const via = sender.interface;
  if (via === undefined) throw new Error("it is not open");
  const refused = vi.spyOn(ControlPlane.prototype, "open");
  refused.mockRejectedValueOnce(new TransportError("too many open files"));
  expect(await uplink?.change(via)).toBe(false);
  refused.mockRestore();
  await sender.transmit(Count, 2);
  await until("it has come", () => got.length === 2);
  expect(got).toEqual([1, 2]);
  expect(incidents.map(({ message }) => message)).toContainEqual(
    expect.stringContaining("too many open files"),
  );
});
