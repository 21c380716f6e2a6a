import { syncBuiltinESMExports } from "node:module";
import os, { networkInterfaces } from "node:os";
import { getSystemErrorMap } from "node:util";
import { expect, onTestFinished, test, vi } from "vitest";
import { DatagramSocket } from "../../../src/io/datagram-socket.ts";
import { freePort } from "../../support/free-port.ts";
import { openOnLoopback } from "../../support/multicast.ts";

test("a node that cannot list the interfaces of the host while it opens leaves no socket", async () => {
  const port = await freePort();
  const before = await socketCount();
  const listed = networkInterfaces();
  const [errno] = [...getSystemErrorMap()].find(([, [name]]) => name === "EMFILE");
  const list = vi.spyOn(os, "networkInterfaces").mockImplementation(() => {
    // As Node does it: without the sign of the number.
    const error = new Error("A system error occurred: uv_interface_addresses returned …");
    throw Object.assign(error, { code: "ERR_SYSTEM_ERROR", errno: Math.abs(errno) });
  });
  // The node finds its own interface; only then no descriptor is left.
  list.mockReturnValueOnce(listed);
  syncBuiltinESMExports();
  onTestFinished(() => {
    list.mockRestore();
    syncBuiltinESMExports();
  });
  await expect(openOnLoopback(port)).rejects.toThrow("this process has too many files open");
  expect(await socketCount()).toBeLessThanOrEqual(before);
});

test("the socket that sends gives way if the system has given it the node's own port", async () => {
  const port = await freePort();
  const open = DatagramSocket.open.bind(DatagramSocket);
  const opened = vi.spyOn(DatagramSocket, "open");
  opened.mockImplementationOnce((options) => open({ ...options, port }));
  const node = await openOnLoopback(port);
  onTestFinished(() => node.close());
  expect(opened).toHaveBeenCalledTimes(2);
  const second = await opened.mock.results[1]?.value;
  expect(second.port).not.toBe(port);
  expect(await socketCount()).toBe(1);
});

async function socketCount(): Promise<number> {
  // A handle is gone at the end of the turn of the event loop in which it was closed.
  await new Promise(setImmediate);
  await new Promise(setImmediate);
  return process.getActiveResourcesInfo().filter((name) => name === "UDPWrap").length;
}
