import { expect, test } from "vitest";
import { isKeptAliveByConnecting } from "./pending-connects.ts";

test.each([
  [true, ["ConnectWrap"]],
  [true, ["TCPConnectWrap", "TCPConnectWrap"]],
  // A socket that somebody waits for.
  [false, ["ConnectWrap", "TCPSocketWrap"]],
  [false, ["ConnectWrap", "Timeout"]],
  [false, []],
])("%s: %j", (expected, resources) => {
  expect(isKeptAliveByConnecting(resources)).toBe(expected);
});
