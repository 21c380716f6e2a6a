import { expect, test } from "vitest";
import { Grant, type Permissions } from "./permissions.ts";

const type = "dev.Tank.json";
const grantOf = (permissions: Permissions): Grant => new Grant(permissions, true);

test("the entries of one action add up, and permit no other action", () => {
  const grant = grantOf({
    send: [{ type, keys: ["A"] }, { type: "dev.>", keys: ["B"] }, "dev.Door.json"],
    answer: [{ type, keys: [] }],
  });
  expect(grant.keysOf("send", type)).toEqual(new Set(["A", "B"]));
  expect(grant.keysOf("send", "dev.Door.json")).toBe("all");
  expect(grant.keysOf("answer", type)).toEqual(new Set());
  expect(grant.keysOf("receive", type)).toBeUndefined();
});

test("a server that does not check keys permits nothing for an entry with keys", () => {
  const list = [{ type, keys: ["A"] }];
  const { send, receive, requests, replies } = grantOf({ send: list, receive: list, answer: list });
  expect([send, receive, requests, replies].flatMap((each) => each.list)).toEqual([]);
});

test("grants with other keys differ", () => {
  const withKeys = (...keys: string[]): Grant => grantOf({ receive: [{ type, keys }] });
  expect(withKeys("A", "B").equals(withKeys("B", "A"))).toBe(true);
  expect(withKeys("A", "B").equals(withKeys("A"))).toBe(false);
});

test.each([{ type }, { type, keys: undefined }, { type, keys: "AB" }, { type, keys: [1] }])(
  "%j is refused",
  (entry) => {
    expect(() => grantOf({ send: [entry as never] })).toThrow(/permitted/);
  },
);

test("a trusted client cannot be limited to keys", () => {
  expect(() => grantOf({ send: [{ type, keys: ["A"] }], isTrusted: true })).toThrow("isTrusted");
});
