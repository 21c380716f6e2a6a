import { expect, onTestFinished, test } from "vitest";
import type { EpgmNode } from "../../../../src/ganglion/epgm/node.ts";
import { NodeSockets } from "../../../../src/ganglion/multicast/node-sockets.ts";
import { ClosedError, TransportError, UsageError } from "../../../../src/util/errors.ts";
import { freePort } from "../../../support/free-port.ts";

/** An uplink whose address changes. @returns Whether all is joined anew, and the node there was before. */
async function change(
  rejoin: (uplink: NodeSockets) => Promise<void>,
): Promise<{ isJoined: boolean; old: EpgmNode; failures: TransportError[] }> {
  const failures: TransportError[] = [];
  const uplink: NodeSockets = new NodeSockets(
    { port: await freePort(), interface: "127.0.0.1" },
    {
      rejoin: () => rejoin(uplink),
      interfaceChanged: () => {},
      peerHosts: () => [],
      awaitsInterface: () => {},
      loopbackOnly: () => {},
      failed: (cause) => failures.push(cause),
    },
  );
  onTestFinished(() => uplink.close());
  const old = await uplink.open();
  const isJoined = await uplink.change(old.interface);
  return { isJoined, old, failures };
}

async function isClosed(node: EpgmNode): Promise<boolean> {
  return node.join("239.255.1.1").then(
    () => false,
    (cause: unknown) => cause instanceof ClosedError,
  );
}

test("the sockets of the old address are closed, even if not all groups could be joined again", async () => {
  const good = await change(() => Promise.resolve());
  expect([good.isJoined, await isClosed(good.old)]).toEqual([true, true]);
  const cause = new TransportError("no more groups");
  const bad = await change(() => Promise.reject(cause));
  expect([bad.isJoined, await isClosed(bad.old)]).toEqual([false, true]);
  expect(bad.failures).toEqual([cause]);
});

test("closing while groups are joined again is not a failure", async () => {
  const { isJoined, old, failures } = await change(async (uplink) => {
    await uplink.close();
    await uplink.node?.join("239.255.1.1");
  });
  expect([isJoined, await isClosed(old), failures]).toEqual([true, true, []]);
});

test("an interface that disappears before its sockets are open is searched for again", async () => {
  const { isJoined, failures } = await change(() => Promise.reject(new UsageError("no such")));
  expect([isJoined, failures]).toEqual([false, []]);
});
