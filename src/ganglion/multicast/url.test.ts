import { describe, expect, test } from "vitest";
import { UsageError } from "../../util/errors.ts";
import { readMulticastUrl } from "./url.ts";

describe("a multicast node's URL", () => {
  test.each([
    ["multicast://", {}],
    ["multicast://239.255.0.0/16", { network: "239.255.0.0/16" }],
    ["multicast://239.255.0.0/16:5560", { network: "239.255.0.0/16", port: 5560 }],
    ["multicast://?bitsPerSecond=5000000&hops=2", { bitsPerSecond: 5_000_000, hops: 2 }],
    ["MULTICAST://239.1.0.0/24:1/", { network: "239.1.0.0/24", port: 1 }],
    ["multicast://[ff15::]/112:5560", { network: "ff15::/112", port: 5560 }],
    ["multicast://?interface=lo&segment=a%20b", { interface: "lo", segment: "a b" }],
    [
      "multicast://239.255.0.0/16:5560?interface=127.0.0.1",
      { network: "239.255.0.0/16", port: 5560, interface: "127.0.0.1" },
    ],
  ])("%j means %j", (url, options) => {
    const expected = { keyFile: undefined, options };
    expect(readMulticastUrl(url)).toEqual(expected);
  });

  test("contains the file of a key, never the key", () => {
    expect(readMulticastUrl("multicast://?key=/etc/plexo%20keys/a.key")).toMatchObject({
      keyFile: "/etc/plexo keys/a.key",
    });
  });

  test.each([
    [
      "multicast://239.255.0.0",
      /239\.255\.0\.0 is not a network with a prefix and an optional port/,
    ],
    ["multicast://239.255.0.0:5560", /is not a network with a prefix/],
    ["multicast://user@239.255.0.0/16", /is not a network with a prefix/],
    ["multicast://239.255.0.0/16/x", /is not a network with a prefix/],
    ["multicast://ff15::/112", /is not a network with a prefix.* \[ff15::\]\/112 for IPv6$/],
    ["multicast://239.255.0.0/16:0", /its port is 0; give a number from 1 to 65535$/],
    ["multicast://239.255.0.0/16:x", /its port is x; give a number from 1/],
    ["multicast://#x", /a multicast URL is multicast:\/\/239/],
    ["multicast://?interface=", /its interface has no name; leave it out/],
    ["multicast://?key=", /its key names no file$/],
    [
      "multicast://?bind",
      /its parameter bind is unknown; known: interface, key, open, bitsPerSecond, hops, messageBytesMax, segment, echoGuardMs$/,
    ],
  ])("%j is refused", (url, message) => {
    expect(() => readMulticastUrl(url)).toThrow(UsageError);
    expect(() => readMulticastUrl(url)).toThrow(message);
  });
});
