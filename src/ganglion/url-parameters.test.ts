import { describe, expect, test } from "vitest";
import { withMqttUrl } from "../brokers/mqtt/url.ts";
import { readNatsUrl } from "../brokers/nats/url.ts";
import { openGanglion } from "../plexus/open-ganglion.ts";
import { readPairUrl } from "./pair/url.ts";
import { readPubSubUrl } from "./pubsub/url.ts";

const requiresTls = (query: string) => readNatsUrl(`nats://h?${query}`).options.tls !== undefined;
const discoverOf = (query: string) => withMqttUrl(`mqtt://h?${query}`, {}).discover;

describe("flags", () => {
  test.each([
    ["bind", (query: string) => readPairUrl(`pair://h?${query}`).bind],
    ["tls", requiresTls],
    ["discover", discoverOf],
    ["waitForServer", (query: string) => readNatsUrl(`nats://h?${query}`).options.waitForServer],
    ["waitForServer", (query: string) => withMqttUrl(`mqtt://h?${query}`, {}).waitForServer],
  ])("%s is on without a value or with true, and off with false", (name, read) => {
    const values = ["", "=", "=true", "=false"].map((rest) => read(name + rest));
    expect(values).toEqual([true, true, true, false]);
  });

  test.each(["no", "off", "False", "yes"])("tls=%s is refused", (word) => {
    expect(() => requiresTls(`tls=${word}`)).toThrow("write it without a value, or true or false");
  });

  test.each(["no", "off", "False", "0", "yes"])("discover=%s is refused", (word) => {
    expect(() => discoverOf(`discover=${word}`)).toThrow(
      "write it without a value, or true or false",
    );
  });

  test("tls takes 0 and 1, and discover a prefix", () => {
    expect([requiresTls("tls=0"), requiresTls("tls=1")]).toEqual([false, true]);
    expect(discoverOf("discover=north")).toBe("north");
  });

  test("the refusal of a flag does not quote a secret that follows it", () => {
    expect(() => requiresTls("tls=no;token=SECRET")).toThrow(/^(?!.*SECRET).*true or false/s);
  });
});

describe("numbers", () => {
  test("become the options with their names", () => {
    const limits = {
      messageBytesMax: 1,
      queueBytesMax: 2,
      queueBytesTotalMax: 3,
      subscribersMax: 4,
      subscriptionsMax: 5,
      prefixBytesMax: 6,
      echoGuardMs: 0,
    };
    const query = Object.entries(limits).map((entry) => entry.join("="));
    expect(readPubSubUrl(`pubsub://h?${query.join("&")}`).options).toEqual(limits);
    expect(readPairUrl("pair://h?messageBytesMax=9").options).toEqual({ messageBytesMax: 9 });
  });

  test.each(["", "5,000,000", "5e6", "5M", "-1", "1.5", "0x10"])("%j is refused", (text) => {
    expect(() => readPairUrl(`pair://h?messageBytesMax=${text}`)).toThrow(
      /its messageBytesMax is .+; write a whole number, with digits only$/,
    );
  });

  test.each([
    ["multicast://?interface=127.0.0.1&bitsPerSecond=5", /bitsPerSecond is 5; give at least/],
    ["multicast://?interface=127.0.0.1&hops=256", /hops.* 256/],
    ["ws://127.0.0.1:0?bind&messageBytesMax=0", /messageBytesMax.* 0/],
  ])("the ganglion checks the range in %s", async (url, message) => {
    await expect(openGanglion(url)).rejects.toThrow(message);
  });
});
