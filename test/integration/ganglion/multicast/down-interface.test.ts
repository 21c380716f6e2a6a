import { expect, onTestFinished, test } from "vitest";
import { MulticastGanglion } from "../../../../src/ganglion/multicast/index.ts";
import { findMulticastInterface } from "../../../../src/io/multicast-interface.ts";
import { pretendInterfaces } from "../../../support/host-interfaces.ts";

test("a ganglion is named after the interface that it waits for", async () => {
  pretendInterfaces({ lo: "127.0.0.1/8", eth7: "" });
  const ganglion = new MulticastGanglion({ interface: "eth7", open: true, port: 25_561 });
  onTestFinished(() => ganglion.close());
  const incident = await new Promise((resolve) => ganglion.on("incident", resolve));
  expect(incident).toMatchObject({ ganglion: expect.stringMatching(/\?interface=eth7$/) });
});

test("the error for an unknown name lists the interfaces without an address too", async () => {
  pretendInterfaces({ lo: "127.0.0.1/8", eth7: "" });
  await expect(findMulticastInterface("eht7", "239.255.0.1")).rejects.toThrow(
    "there are: lo (127.0.0.1); without a link or an address: eth7",
  );
});
