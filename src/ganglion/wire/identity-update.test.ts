import { expect, test } from "vitest";
import { encodeIdentityUpdate, readIdentityUpdate } from "./identity-update.ts";

test("an introduction is read as it was written, and nothing else is taken for one", () => {
  for (const each of [
    { nodeId: "fedcba9876543210", watches: "messages" },
    { nodeId: "0000000000000001", watches: "network" },
    { nodeId: undefined, watches: undefined },
  ]) {
    expect(readIdentityUpdate(encodeIdentityUpdate(each))).toEqual(each);
  }
  expect(readIdentityUpdate(Uint8Array.of(1, 0, 65))).toBeUndefined();
  expect(readIdentityUpdate(new Uint8Array(0))).toBeUndefined();
  expect(readIdentityUpdate(new TextEncoder().encode("\0\0\u{1b}[31m"))).toBeUndefined();
});
