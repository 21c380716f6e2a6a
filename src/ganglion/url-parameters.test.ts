import { describe, expect, onTestFinished, test, vi } from "vitest";
import { withMqttUrl } from "../brokers/mqtt/url.ts";
import { readNatsUrl } from "../brokers/nats/url.ts";
import { openGanglion } from "../plexus/open-ganglion.ts";
import { readPairUrl } from "./pair/url.ts";
import { readPubSubUrl } from "./pubsub/url.ts";

function collectWarnings(): string[] {
  const warnings: string[] = [];
  const spy = vi.spyOn(process, "emitWarning").mockImplementation((text) => {
    warnings.push(String(text));
  });
  onTestFinished(() => spy.mockRestore());
  return warnings;
}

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
    const warnings = collectWarnings();
    const values = ["", "=", "=true", "=false"].map((rest) => read(name + rest));
    expect(values).toEqual([true, true, true, false]);
    expect(warnings).toEqual([]);
  });

  test.each(["no", "off", "False", "yes"])("tls=%s requires TLS, with a warning", (word) => {
    const warnings = collectWarnings();
    expect(requiresTls(`tls=${word}`)).toBe(true);
    expect(warnings).toEqual([
      "the URL parameter tls is neither true nor false, so TLS is required; write tls without a value, or tls=false",
    ]);
  });

  test.each(["no", "off", "False", "0", "yes"])(
    "discover=%s is a prefix, with a warning",
    (word) => {
      const warnings = collectWarnings();
      expect(discoverOf(`discover=${word}`)).toBe(word);
      expect(warnings).toEqual([
        expect.stringContaining("discovery is on, with that word as its prefix"),
      ]);
    },
  );

  test("tls=0, tls=1 and an ordinary prefix cause no warning", () => {
    const warnings = collectWarnings();
    expect([requiresTls("tls=0"), requiresTls("tls=1")]).toEqual([false, true]);
    expect(discoverOf("discover=north")).toBe("north");
    expect(warnings).toEqual([]);
  });

  test("a warning shows no part of the URL", () => {
    const warnings = collectWarnings();
    readNatsUrl("nats://SECRET?credentials=SECRET&tls=no;token=SECRET");
    withMqttUrl("mqtt://SECRET?user=SECRET&discover=no", {});
    expect(warnings).toHaveLength(2);
    expect(warnings.join()).not.toMatch(/SECRET/i);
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
