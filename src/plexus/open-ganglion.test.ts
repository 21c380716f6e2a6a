import { expect, test } from "vitest";
import type { UsageError } from "../util/errors.ts";
import { openGanglion } from "./open-ganglion.ts";

test("the stream parameters of a URL are added to those in the options", async () => {
  const stream = { name: "BREWERY", keeps: "for ever" as "limits" };
  const opening = openGanglion("nats://127.0.0.1:1?stream=BREWERY&service=billing", { stream });
  await expect(opening).rejects.toThrow('keeps is "for ever"');
});

test.each([
  "ipc:///run/x.sock",
  "tcp://h:1",
  "constructor://h",
  "",
  "h",
  "h:1",
  "[::1]:1",
  "//h:1",
])("%j has an unknown scheme, and the error names the known ones", async (url) => {
  const known =
    "mesh://, multicast://, mqtt://, mqtts://, nats://, pair://, pair+ipc://, pubsub://, pubsub+ipc://, ws://, wss://";
  await expect(openGanglion(url)).rejects.toThrow(
    `"${url}" is not the URL of a ganglion: it must begin with one of ${known}`,
  );
});

test.each(["mqtt", "nats", "pair", "pubsub", "amqp"])(
  "a password in a %s URL appears in no error",
  async (scheme) => {
    const opening = openGanglion(`${scheme}://brewer:s3cret@h:1`);
    const { message, details } = await opening.then(
      () => expect.fail("it was opened"),
      (error: UsageError) => error,
    );
    expect(message).toContain(`${scheme}://***@h:1`);
    expect(message + JSON.stringify(details)).not.toMatch(/s3cret|brewer/);
  },
);

test.each([
  "mqtt://127.0.0.1:1?user=u&password=SECRET",
  "mqtt://u:SECRET/x@127.0.0.1:1",
  "mqtt://u:SECRET#x@127.0.0.1:1",
  "nats://127.0.0.1:1?token=SECRET",
  "nats://u:SECRET/x@127.0.0.1:1",
])("the error about %s has no password", async (url) => {
  const { message, details } = await openGanglion(url).catch((error) => error);
  expect(message).toContain("***");
  expect(JSON.stringify([message, details])).not.toContain("SECRET");
});
