/** Shared subscriptions, and the flush after a denied message. */
import { serveHttp } from "plexo/http";
import { describe, expect, onTestFinished, test } from "vitest";
import { MqttGanglion } from "../../../src/brokers/mqtt/index.ts";
import { TestShell } from "../../support/cli/shell.ts";
import { testGroups } from "../../support/group-cases.ts";
import { startMosquitto } from "./broker.ts";
import { Count, countsAt, join } from "./clients.ts";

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

test("at QoS 1, the HTTP gateway fails if the broker denies the message", async () => {
  const { url } = await startMosquitto({ acl });
  await countsAt(await join(url));
  const { plexus } = await join(`${url}?qos=1`);
  const gateway = await serveHttp(plexus, "http://127.0.0.1:0?bind");
  onTestFinished(() => gateway.close());
  const response = await fetch(`${gateway.url}/topics/${Count.name}`, {
    method: "POST",
    body: "1",
  });
  expect(await response.json()).toMatchObject({
    status: 502,
    detail: expect.stringContaining("has been refused"),
  });
});
