import { expect, test } from "vitest";
import { nodeInfoOf } from "./node-info.ts";
import { redactUrls } from "./redact-credentials.ts";

test("names of transports are told without passwords and tokens", () => {
  const names = [
    "pair://127.0.0.1:5580?bind",
    "multicast://239.255.0.0/16:5560?interface=lo",
    "amqp://me:pa@ss@host",
    "amqp://me:pa/ss@host:5672/x",
    "ws://host/x?token=secret",
  ];
  const ganglia = () => names.map((name) => ({ ganglion: { name, external: true } }));
  const hasPatterns = () => false;
  const info = nodeInfoOf({ name: "a", announcesSchemas: true, ganglia, hasPatterns });
  expect(info.node().transports).toEqual([
    "pair://127.0.0.1:5580?bind",
    "multicast://239.255.0.0/16:5560?interface=lo",
    "amqp://host",
    "amqp://host:5672/x",
    "ws://host/x",
  ]);
});

test("a text about transports, too", () => {
  expect(redactUrls("lost amqp://me:pa/ss@host, and ws://h/x?token=secret: it closed")).toBe(
    "lost amqp://host, and ws://h/x: it closed",
  );
  // In linear time.
  const length = 2_000_000;
  expect(redactUrls(`://${",".repeat(length)}x`)).toHaveLength(length + 4);
});
