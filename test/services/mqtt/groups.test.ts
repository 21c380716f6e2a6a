/** Shared subscriptions, and the flush after a denied message. */
import { describe, expect, test } from "vitest";
import { MqttGanglion } from "../../../src/ganglion/mqtt.ts";
import { TestShell } from "../../support/cli/shell.ts";
import { testGroups } from "../../support/group-cases.ts";
import { startMosquitto } from "./broker.ts";
import { Count, join } from "./clients.ts";

describe.each([0, 1] as const)("at QoS %i", (qos) => {
  testGroups(async () => {
    const { port } = await startMosquitto();
    return (group) => new MqttGanglion({ host: "127.0.0.1", port, qos, group });
  });
});

const acl = "topic readwrite plexo/#\ntopic readwrite open/#";

test("at QoS 1, the first flush after a denied message rejects, and no other", async () => {
  const { plexus } = await join(`${(await startMosquitto({ acl })).url}?qos=1`);
  await plexus.transmit(Count, 1);
  await expect(plexus.flush()).rejects.toThrow(/has been refused since.*Not authorized/);
  await plexus.transmitRaw("open.a", Uint8Array.of(1));
  await plexus.flush();
});

test("at QoS 1, plexo send fails if the broker denies the message", async () => {
  const { url } = await startMosquitto({ acl });
  const run = await new TestShell().run("send", Count.name, "1", "--via", `${url}?qos=1`);
  expect(run).toMatchObject({ exitCode: 1, stderr: expect.stringContaining("(1 refused)") });
});
