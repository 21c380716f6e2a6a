import { beforeEach, expect, test } from "vitest";
import { pretendInterfaces } from "../../test/support/host-interfaces.ts";
import { UsageError } from "../util/errors.ts";
import { decideReach } from "./reach.ts";

const remedies = /PLEXO_KEY=FILE.*keygen --shared FILE.*\?open/;
const peers = (...hosts) => ({ peers: hosts.map((host) => ({ host })) });

beforeEach(() => pretendInterfaces({ lo: "127.0.0.1/8", eth0: "10.0.0.1/24" }));

test.each([{}, { open: false }, { interface: "" }, peers("localhost", "127.0.0.2", "10.0.0.1")])(
  "%j stays on this machine, and knows the remedies",
  (options) => {
    expect(decideReach("mesh://", { hasKey: false, ...options })).toEqual({
      interface: "127.0.0.1",
      confinement: expect.stringMatching(remedies),
    });
  },
);

test.each([
  ["lo", "127.0.0.1"],
  ["127.0.0.2", "127.0.0.2"],
  ["::1", "::1"],
])("a user who names %s needs no remedy", (named, address) => {
  expect(decideReach("mesh://", { hasKey: false, interface: named })).toEqual({
    interface: address,
    confinement: undefined,
  });
});

test.each([
  [{ interface: "eth0" }, "the interface eth0"],
  [{ interface: "10.0.0.1" }, "the interface 10.0.0.1"],
  [{ interface: "0.0.0.0" }, "the interface 0.0.0.0"],
  [{ family: "IPv6" }, "an IPv6 network"],
  [peers("localhost", "10.0.0.2"), "the seed 10.0.0.2"],
  [peers("127.example.org"), "the seed 127.example.org"],
  [{ interface: "lo", ...peers("cellar") }, "the seed cellar"],
])("%j needs a key or open", (options, what) => {
  const decide = (more) => decideReach("mesh://", { hasKey: false, ...options, ...more });
  expect(decide).toThrow(UsageError);
  expect(decide).toThrow(`mesh:// has no key, so it may not use ${what}; `);
  expect(decide).toThrow(remedies);
  for (const more of [{ hasKey: true }, { open: true }])
    expect(decide(more)).toEqual({ interface: options.interface, confinement: undefined });
});
