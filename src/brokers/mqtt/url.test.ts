import { expect, test } from "vitest";
import { openGanglion } from "../../plexus/open-ganglion.ts";
import { withMqttUrl } from "./url.ts";

test.each([
  ["mqtt://hall", { host: "hall", port: 1883, tls: undefined }],
  ["mqtts://[::1]?ca=ca.pem", { host: "::1", port: 8883, tls: { caFile: "ca.pem" } }],
  ["mqtt://hall:1?discover&qos=1&group=a", { port: 1, discover: true, qos: 1, group: "a" }],
  ["mqtt://hall?discover=ha&waitForServer", { discover: "ha", waitForServer: true }],
  [
    "mqtt://hall?devices&shellyPrefixes={device},a/{device}",
    { shellyPrefixes: ["{device}", "a/{device}"] },
  ],
  ["mqtt://hall?discover&staleAfter=10m", { staleAfterMs: 600_000 }],
])("%s", (url, options) => {
  expect(withMqttUrl(url, {})).toMatchObject(options);
});

test("a URL without discover leaves that option to the caller", () => {
  expect(withMqttUrl("mqtt://hall", {}).discover).toBeUndefined();
  expect(withMqttUrl("mqtt://hall", { discover: "ha" }).discover).toBe("ha");
});

test.each([
  ["?qos=2", {}, "write 0 or 1"],
  ["", { qos: 2 }, "qos must be 0 or 1"],
  ["?ca=ca.pem", {}, "begins with mqtts://"],
  ["?prefix=a/%2B", {}, "without wildcards"],
  ["?group=a/b", {}, "without /, + or #"],
  ["?discover&staleAfter=0", {}, "a duration above 0"],
  ["?discover&staleAfter=soon", {}, "such as 90s"],
  ["?staleAfter=1m", {}, "needs discover"],
  ["?shellyGeneration=2", {}, "needs devices"],
  ["?devices&shellyGeneration=3", {}, "write 1, or 2"],
  ["?devices&tasmotaFullTopics=%topic%/%prefix%", {}, "{device} and {prefix}"],
  ["?discover", { staleAfterMs: -1 }, "staleAfterMs is -1"],
  ["?devices&discover=false", {}, "devices includes discover"],
  ["?retain", {}, "retain is unknown"],
  ["/topic", {}, "nothing else"],
  ["", { password: "a" }, "without a user"],
  ["", { discover: 1 }, "discover"],
])("%j with %j is refused", async (rest, options, message) => {
  await expect(openGanglion(`mqtt://127.0.0.1:1${rest}`, options)).rejects.toMatchObject({
    name: "UsageError",
    message: expect.stringContaining(message),
  });
});
