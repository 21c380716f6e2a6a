import { expect, test } from "vitest";
import {
  findMulticastInterface,
  type MulticastInterface,
} from "../../../src/io/multicast-interface.ts";
import { pretendInterfaces } from "../../support/host-interfaces.ts";

const group = "239.255.0.1";
const home: MulticastInterface = {
  name: "eth7",
  address: "192.0.2.77",
  family: "IPv4",
  internal: false,
};

test("an interface in use is kept, though no route leads to the groups by it", async () => {
  pretendInterfaces({ lo: "127.0.0.1/8", eth7: "192.0.2.77/24" });
  expect(await findMulticastInterface(undefined, group)).toMatchObject({ name: "lo" });
  expect(await findMulticastInterface(undefined, group, home)).toEqual(home);
});

test("an interface with a new address is used again, before its route is there", async () => {
  pretendInterfaces({ lo: "127.0.0.1/8", eth7: "198.51.100.7/24" });
  const found = await findMulticastInterface(undefined, group, home);
  expect(found).toEqual({ ...home, address: "198.51.100.7" });
});

test("an interface that was named is used, whatever was used before", async () => {
  pretendInterfaces({ lo: "127.0.0.1/8", eth7: "192.0.2.77/24" });
  expect(await findMulticastInterface("lo", group, home)).toMatchObject({ name: "lo" });
});
