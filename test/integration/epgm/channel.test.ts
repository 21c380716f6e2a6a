import { expect, onTestFinished, test, vi } from "vitest";
import { DatagramSocket } from "../../../src/io/datagram-socket.ts";
import { nextImmediate } from "../../../src/io/immediate.ts";
import { packetTypes } from "../../../src/protocol/epgm/packet.ts";
import { freePort } from "../../support/free-port.ts";
import { openOnLoopback, someGroup } from "../../support/multicast.ts";

test("a channel does not probe a silent source until it has read its backlog", async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"] });
  const [port, group] = [await freePort(), someGroup()];
  const [sender, receiver] = [await openOnLoopback(port), await openOnLoopback(port)];
  onTestFinished(async () => {
    vi.useRealTimers();
    await Promise.all([sender, receiver].map((node) => node.close({ lingerMs: 0 })));
  });
  const counts = { messages: 0, junk: 0 };
  const listener = { message: () => (counts.messages += 1), refused: () => (counts.junk += 1) };
  (await receiver.join(group, listener)).expectPeriodic();
  const send = vi.spyOn(DatagramSocket.prototype, "send");
  await (await sender.join(group)).send([Uint8Array.of(1)]);
  while (counts.messages === 0) await nextImmediate();

  const [socket] = send.mock.contexts as DatagramSocket[];
  for (let count = 0; count < 100; count += 1) socket.send(new Uint8Array(1), group, port);
  send.mockClear().mockImplementation(() => {});
  const hasProbed = () => send.mock.calls.some(([bytes]) => bytes[4] === packetTypes.spmr);
  vi.advanceTimersByTime(2_500);
  while (counts.junk < 100) await nextImmediate();
  expect(hasProbed()).toBe(false);
  vi.advanceTimersByTime(500);
  await nextImmediate();
  expect(hasProbed()).toBe(true);
});

test("messages of alternating senders arrive with their own source ids", async () => {
  const [port, group] = [await freePort(), someGroup()];
  const [sender, receiver] = [await openOnLoopback(port), await openOnLoopback(port)];
  onTestFinished(async () => {
    await Promise.all([sender, receiver].map((node) => node.close({ lingerMs: 0 })));
  });
  const sources: string[] = [];
  await receiver.join(group, { message: (_parts, source) => sources.push(source) });
  // The ids of one node's channels differ only in the port.
  const [one, other] = [await sender.join(group), await sender.join(group)];
  const order = [one, one, other, one, other];
  for (const [index, channel] of order.entries()) {
    await channel.send([Uint8Array.of(1)]);
    while (sources.length <= index) await nextImmediate();
  }
  expect(sources).toEqual(order.map(({ source }) => source));
});
