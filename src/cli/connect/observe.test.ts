import { expect, test } from "vitest";
import { needs } from "../../../test/support/platform.ts";
import { listenerOf, observerUrlOf } from "./observe.ts";

test.each([
  ["pubsub://127.0.0.1:5570", "pubsub://?peers=127.0.0.1:5570"],
  ["pubsub://*:5570?peers=hall:5570&curve=a", "pubsub://?peers=hall:5570,127.0.0.1:5570&curve=a"],
  ["pubsub+ipc:///run/a.sock", "pubsub+ipc://?peers=/run/a.sock"],
  ["pubsub+ipc:///run/a+b&c.sock", "pubsub+ipc://?peers=/run/a%2Bb%26c.sock"],
  ["pubsub://?peers=hall:5570", "pubsub://?peers=hall:5570"],
  ["pair://127.0.0.1:5580?bind", "pair://127.0.0.1:5580?bind"],
])("%s is observed through %s", (url, expected) => {
  expect(observerUrlOf(url)).toBe(expected);
});

test.each([
  ["pair://hall:5580?curve=binder&bind", "pair://hall:5580?curve=binder", "hall:5580"],
  ["pair://hall?bind=1", "pair://hall", "hall:5580"],
  ["pair://*:5581?bind", "pair://127.0.0.1:5581", "127.0.0.1:5581"],
  ["pair://[::]:5581?bind", "pair://[::1]:5581", "[::1]:5581"],
  ["pair+ipc:///run/a%20b.sock?bind", "pair+ipc:///run/a%20b.sock", "/run/a b.sock"],
])("a program that listens at %s is reached by %s", (url, expected, address) => {
  if (url.includes("+ipc:")) needs("Unix-domain sockets");
  expect(listenerOf(url)).toMatchObject({ url: expected, address });
});

test("a pair that connects does not listen", () => {
  expect(listenerOf("pair://hall:5580?curve=bind")).toBeUndefined();
});
