import { expect, onTestFinished, test, vi } from "vitest";
import { EpgmChannel } from "../../../../src/ganglion/epgm/channel.ts";
import { EpgmNode } from "../../../../src/ganglion/epgm/node.ts";
import { ControlPlane } from "../../../../src/ganglion/multicast/control-plane.ts";
import { AddressSpace } from "../../../../src/protocol/consensus/address-space.ts";
import {
  agreementChannels,
  channelOf,
} from "../../../../src/protocol/consensus/messages/channel.ts";
import { ControlMessageCodec } from "../../../../src/protocol/consensus/messages/message-codec.ts";
import type { RouteOutput } from "../../../../src/protocol/consensus/output.ts";
import { pyplexoHeartbeat } from "../../../../src/protocol/consensus/pyplexo/pyplexo-interop.ts";
import { turn, until } from "../../../../src/testing/until.ts";
import { freePort } from "../../../support/free-port.ts";
import { MulticastNodes } from "../../../support/multicast-nodes.ts";
import { makeLatch } from "../../../support/notebook.ts";

const topic = "dev.plexo.test.Count.json";
const port = await freePort();

async function open(
  route: (route: RouteOutput) => Promise<void>,
  heartbeatIntervalMs?: number,
): Promise<ControlPlane> {
  const node = await EpgmNode.open({ port, interface: "127.0.0.1", graceMs: 0 });
  const plane = new ControlPlane(new AddressSpace("239.255.0.0/16"), heartbeatIntervalMs, {
    leftEarly: () => {},
    route,
    recorded: () => {},
    changed: () => {},
    incident: () => {},
    malformed: () => {},
    misplaced: () => {},
    refused: () => {},
    failed: () => {},
    watches: () => false,
  });
  onTestFinished(async () => {
    await plane.close(0);
    await node.close({ lingerMs: 0 });
  });
  await plane.open(node);
  return plane;
}

test("an address is announced only after its group was joined", async () => {
  const gate = makeLatch();
  const routes: RouteOutput[] = [];
  const receiver = await open((route) => {
    routes.push(route);
    return gate.opened;
  });
  const sender = await open(() => Promise.resolve());
  await until("they hear each other", () =>
    [receiver, sender].every(({ peers }) => peers.some(({ voter }) => voter)),
  );
  receiver.use(topic, { sends: false, listens: true });
  await until("an address is agreed on", () => routes.length > 0);
  expect(routes[0]).toMatchObject({ typeName: topic, send: [], listen: [expect.any(Number)] });
  for (let turns = 0; turns < 20; turns += 1) await turn();
  expect(receiver.hasRecord(topic)).toBe(true);
  expect([sender.hasRecord(topic), sender.receiverCount(topic)]).toEqual([false, 0]);
  gate.open();
  await until("it is told", () => sender.receiverCount(topic) === 1);
  expect(sender.hasRecord(topic)).toBe(true);
});

test("a node that closes says goodbye, even while a group is being joined", async () => {
  const gate = makeLatch();
  // So rare that only the close notice can make the other node forget it within this test.
  const heartbeatIntervalMs = 60_000;
  const leaving = await open(() => gate.opened, heartbeatIntervalMs);
  const staying = await open(() => Promise.resolve(), heartbeatIntervalMs);
  await until("they hear each other", () =>
    [leaving, staying].every(({ peers }) => peers.some(({ voter }) => voter)),
  );
  leaving.use(topic, { sends: false, listens: true });
  const closed = leaving.close(1_000);
  gate.open();
  await closed;
  await until("it is known to have gone", () => staying.peers.length === 0);
  expect(staying.peers).toEqual([]);
});

test("a low messageBytesMax is for the application's messages, not for control messages", async () => {
  const nodes = await MulticastNodes.create();
  const receiver = await nodes.open({ messageBytesMax: 100 });
  const names = Array.from({ length: 20 }, (_, index) => `dev.plexo.test.Type${index}.json`);
  await Promise.all(names.map((name) => receiver.reactRaw(name, () => {}).ready));
  const sender = await nodes.open({ messageBytesMax: 100 });
  await Promise.all(names.map((name) => sender.ready(name, { receivers: 1 })));
  expect(sender.assignments).toHaveLength(names.length);
});

test("while a node of pyplexo is heard, control messages are also sent as slowly as its libzmq requires", async () => {
  const setForeign = vi.spyOn(EpgmChannel.prototype, "setForeign");
  onTestFinished(() => setForeign.mockRestore());
  const plane = await open(() => Promise.resolve());
  setForeign.mockClear();
  const space = new AddressSpace("239.255.0.0/16");
  const heartbeat = pyplexoHeartbeat(9n);
  const { topic: name, offset } = channelOf(heartbeat.kind);
  const pyplexo = await EpgmNode.open({ port, interface: "127.0.0.1", graceMs: 0 });
  onTestFinished(() => pyplexo.close({ lingerMs: 0 }));
  const channel = await pyplexo.join(space.textAt(offset));
  await channel.send([Buffer.from(name), new ControlMessageCodec(space).encode(heartbeat)]);
  await until("it is heard", () => plane.hasPyplexoPeers);
  expect(setForeign.mock.calls).toEqual(agreementChannels.map(() => [true]));
  setForeign.mockClear();
  // As when the address of this host has changed.
  await plane.open(pyplexo);
  expect(setForeign.mock.calls).toEqual(agreementChannels.map(() => [true]));
});
