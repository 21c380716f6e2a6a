/**
 * Several processes of one host send to the same group and port, and each answers requests for repairs.
 */
// @module-tag long
// @module-tag node
import { createSocket, Socket } from "node:dgram";
import { type EpgmGap, openEpgm } from "plexo/epgm";
import { expect, onTestFinished, test, vi } from "vitest";
import { readPacket } from "../../../src/protocol/epgm/packet-reader.ts";
import { writeNak } from "../../../src/protocol/epgm/packet-writer.ts";
import { formatTsi, type Tsi } from "../../../src/protocol/epgm/tsi.ts";
import { readParts } from "../../services/interop/epgm/message.ts";
import { Participant } from "../../services/interop/epgm/participant.ts";
import type { EpgmSettings } from "../../services/interop/peers/ours/epgm-settings.ts";
import { freePort } from "../../support/free-port.ts";
import { someGroup } from "../../support/multicast.ts";

const address = "127.0.0.1";
const names = ["first", "second", "third"];
/** Every hundredth message has 200 kB. */
const messageCount = 200;

test("lost packets of three processes are repaired, and all messages of each arrive in order, once", async () => {
  const port = await freePort();
  const group = someGroup();
  const received = new Map<string, number[]>();
  const probed = new Set<string>();
  const gaps: EpgmGap[] = [];
  const node = await openEpgm({ interface: address, port });
  onTestFinished(() => node.close());
  const whole = new Promise<void>((resolve) => {
    void node.join(group, {
      message: (parts) => {
        const { topic, sender, index } = readParts(parts);
        if (topic === "probe") {
          probed.add(sender);
          return;
        }
        received.set(sender, [...(received.get(sender) ?? []), index]);
        const isWhole = names.every((name) => received.get(name)?.length === messageCount);
        if (isWhole) resolve();
      },
      gap: (gap) => gaps.push(gap),
    });
  });
  const senders = await started(group, port);
  while (probed.size < names.length) {
    for (const sender of senders) sender.tell({ probe: 0 });
    await new Promise(setImmediate);
  }
  const loss = loseOneInTen();
  for (const sender of senders) sender.tell({ first: 0, count: messageCount });
  await whole;
  const all = Array.from({ length: messageCount }, (_, index) => index);
  for (const name of names) expect(received.get(name)).toEqual(all);
  expect(gaps).toEqual([]);
  expect(loss.count).toBeGreaterThan(0);
  // The processes end by themselves, which shows that nothing is left open.
  await Promise.all(senders.map((sender) => sender.finish()));
});

test("a NAK sent only to the host, as libzmq does it, is answered by the right process", async () => {
  const port = await freePort();
  const group = someGroup();
  const sources = new Map<string, Tsi>();
  const repaired = new Set<string>();
  const receiving = await rawReceiver(group, port);
  const answered = new Promise<void>((resolve) => {
    receiving.on("message", (bytes) => {
      const packet = readPacket(bytes);
      if (packet.kind === "odata") {
        sources.set(formatTsi(packet.tsi), packet.tsi);
        const nak = writeNak({
          kind: "nak",
          tsi: packet.tsi,
          port,
          sequences: [packet.sequence],
          nla: Uint8Array.of(127, 0, 0, 1),
          group: Uint8Array.from(group.split(".").map(Number)),
        });
        receiving.send(nak, port, address);
      } else if (packet.kind === "rdata") {
        repaired.add(formatTsi(packet.tsi));
        if (repaired.size === names.length) resolve();
      }
    });
  });
  const senders = await started(group, port);
  for (const sender of senders) sender.tell({ probe: 0 });
  await answered;
  expect(repaired).toEqual(new Set(sources.keys()));
  await Promise.all(senders.map((sender) => sender.finish()));
});

/** Until the end of the test, drops one of ten datagrams that arrive at sockets of this process. */
function loseOneInTen(): { readonly count: number } {
  const lost = { count: 0 };
  // oxlint-disable-next-line typescript/unbound-method -- called with its socket below
  const { emit } = Socket.prototype;
  const spy = vi.spyOn(Socket.prototype, "emit").mockImplementation(function (
    this: Socket,
    ...event: Parameters<Socket["emit"]>
  ) {
    if (event[0] !== "message" || Math.random() >= 0.1) return emit.apply(this, event);
    lost.count += 1;
    return true;
  });
  onTestFinished(() => spy.mockRestore());
  return lost;
}

/** Starts the three senders. Resolves when they listen. */
async function started(group: string, port: number): Promise<readonly Participant[]> {
  const senders = names.map((name) => {
    const settings: EpgmSettings = {
      ...{ name, interface: address, group, port, partCount: 3 as const },
      ...{ kilobitsPerSecond: 100_000, recoveryMs: 10_000, foreign: false },
    };
    const file = "build/test/services/interop/peers/ours/epgm-sender.js";
    const command = [process.execPath, file, JSON.stringify(settings)] as const;
    const sender = new Participant("ours", settings, [...command]);
    onTestFinished(() => sender[Symbol.asyncDispose]());
    return sender;
  });
  await Promise.all(senders.map((sender) => sender.listening()));
  return senders;
}

function rawReceiver(group: string, port: number): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const socket = createSocket({ type: "udp4", reuseAddr: true });
    onTestFinished(() => {
      socket.close();
    });
    socket.once("error", reject);
    socket.bind(port, group, () => {
      socket.addMembership(group, address);
      resolve(socket);
    });
  });
}
