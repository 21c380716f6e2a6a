import type { Socket } from "node:net";
import { afterEach, beforeEach, expect, onTestFinished, test } from "vitest";
import type { TcpAddress } from "../../../src/io/address.ts";
import { Dial } from "../../../src/io/dial.ts";
import { explainSystemError } from "../../../src/io/system-error.ts";
import { needs } from "../../support/platform.ts";
import { SlowListener } from "../../support/slow-listener.ts";
import { Mailbox } from "../../support/zmtp/mailbox.ts";
import { StreamEnds } from "../zmtp/stream-ends.ts";

let ends: StreamEnds;
let outcomes: Mailbox<string>;

beforeEach(() => {
  ends = new StreamEnds();
  outcomes = new Mailbox();
});

afterEach(() => ends.close());

function dial(address: TcpAddress, addresses: readonly string[]): Dial {
  const dialled = new Dial(address, {
    clock: ends.clock,
    addressesOf: () => Promise.resolve(addresses),
    connected: (socket: Socket) => {
      outcomes.put(`connected to ${socket.remoteAddress}`);
      socket.destroy();
    },
    failed: (cause) => outcomes.put(explainSystemError("connect", cause).codes),
  });
  ends.afterwards(() => dialled.abort());
  return dialled;
}

test("if one address refuses, the next one is tried at once", async () => {
  needs("127.0.0.2");
  const { address } = await ends.wireListening();
  dial({ ...address, host: "brewery.example" }, ["127.0.0.2", "127.0.0.3", "127.0.0.1"]);
  expect(await outcomes.take()).toBe("connected to 127.0.0.1");
  expect(ends.clock.timerCount).toBe(0);
});

test("if all refuse, it has failed once", async () => {
  needs("127.0.0.2");
  const { wire, address } = await ends.wireListening();
  await wire.close();
  dial({ ...address, host: "brewery.example" }, ["127.0.0.1", "127.0.0.2"]);
  expect(await outcomes.take()).toBe("ECONNREFUSED");
  expect([outcomes.left, ends.clock.timerCount]).toEqual([[], 0]);
});

test("an address that is slow to answer keeps its chance while others are tried", async () => {
  needs("127.0.0.2");
  needs("POSIX signals");
  const slow = await SlowListener.start();
  onTestFinished(() => slow.stop());
  dial({ ...slow.address, host: "brewery.example" }, ["127.0.0.1", "127.0.0.2"]);
  // The look-up is over.
  await Promise.resolve();
  await Promise.resolve();
  expect(ends.clock.nextDelayMs).toBe(250);
  ends.clock.advance(250);
  slow.continue();
  expect(await outcomes.take()).toBe("connected to 127.0.0.1");
});

test("a silent address does not keep the next one waiting", async () => {
  needs("127.0.0.2");
  needs("POSIX signals");
  const slow = await SlowListener.start();
  onTestFinished(() => slow.stop());
  const { wire } = await ends.wireListening(slow.address.port, "127.0.0.2");
  dial({ ...slow.address, host: "brewery.example" }, ["127.0.0.1", "127.0.0.2"]);
  await Promise.resolve();
  await Promise.resolve();
  ends.clock.advance(250);
  expect(await outcomes.take()).toBe("connected to 127.0.0.2");
  await wire.peers.take();
});

test("after the abort nothing happens, even if the name is found later", async () => {
  const { wire, address } = await ends.wireListening();
  dial({ ...address, host: "brewery.example" }, ["127.0.0.1"]).abort();
  dial(address, []).abort();
  await ends.wirePeer(address);
  await wire.peers.take();
  expect([outcomes.left, wire.peers.left]).toEqual([[], []]);
});
