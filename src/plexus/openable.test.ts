import { expect, test } from "vitest";
import { traitsOf } from "./openable.ts";

test("an unknown scheme has no traits", () => {
  expect(traitsOf("amqp://hall")).toEqual({});
  expect(traitsOf("pair")).toEqual({});
});

test.each([
  ["pair://hall:5580", undefined],
  ["pair://hall:5580?bind=false", undefined],
  ["PAIR://*:5581?bind", { address: "127.0.0.1:5581", mayStandIn: true }],
  ["pair+ipc://a%20b.sock?bind", { address: "a b.sock", isPath: true }],
  ["pubsub://?peers=hall:5570", undefined],
  ["pubsub://hall", { address: "hall:5570", mayStandIn: false }],
  [
    "pubsub://[::]:1?peers=a:2",
    { url: "pubsub://?peers=a:2,[::1]:1", peersUrl: "pubsub://?peers=a:2" },
  ],
  ["nats://hall", undefined],
])("where %s listens", (url, expected) => {
  expect(traitsOf(url).listenerOf?.(url)).toEqual(expected && expect.objectContaining(expected));
});

test.each([
  ["pair://hall:5580?curve=bind", ["hall:5580"]],
  ["pair://hall:5580?bind", []],
  ["pair://hall:5580?bind=false", ["hall:5580"]],
  ["pair://hall", ["hall:5580"]],
  ["pubsub://?peers=b,%5B::1%5D,c%3A7", ["b:5570", "[::1]:5570", "c:7"]],
  ["pair+ipc:///run/a.sock", []],
  ["pubsub://hall:1?curve=a&peers=b:2,[::1]:3", ["b:2", "[::1]:3"]],
  ["pubsub+ipc://?peers=/run/a.sock", []],
])("the TCP peers of %s are %j", (url, peers) => {
  expect(traitsOf(url).tcpPeersOf?.(url)).toEqual(peers);
});

test.each([
  ["multicast://", undefined],
  ["multicast://[ff15::]/112:5560?interface=eth0", { interface: "eth0", ipv4: undefined }],
  [
    "multicast://239.255.0.0/16:5560?interface=Wi-Fi 2",
    { interface: "Wi-Fi 2", ipv4: { network: "239.255.0.0/16", port: 5560 } },
  ],
])("the interface of %s", (url, expected) => {
  expect(traitsOf(url).multicastOf?.(url)).toEqual(expected);
});

test("a pub/sub URL needs peers to receive, and an address to send", () => {
  const { whyCannotReceive, whyCannotSend } = traitsOf("pubsub://");
  expect(whyCannotReceive?.("pubsub://*:1?curve=a")).toContain("pubsub://?peers=HOST:PORT&curve=a");
  expect(whyCannotReceive?.("pubsub://a:1?messageBytesMax=9")).toContain(
    "?peers=a:1&messageBytesMax=9",
  );
  expect(whyCannotReceive?.("pubsub+ipc:///a")).toContain("pubsub+ipc://?peers=/a");
  expect(whyCannotReceive?.("pubsub://hall:1?peers=a:2")).toBeUndefined();
  expect(whyCannotSend?.("pubsub://?peers=a:2")).toContain("pubsub://HOST:PORT");
  expect(whyCannotSend?.("pubsub://hall:1")).toBeUndefined();
});
