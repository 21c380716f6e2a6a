import { describe, expect, test } from "vitest";
import { UsageError } from "../../util/errors.ts";
import { natsUrls, readNatsUrl } from "./url.ts";

describe("the URL of a NATS ganglion", () => {
  test.each([
    ["nats://", { servers: ["127.0.0.1"] }],
    ["NATS://h:1", { servers: ["h:1"] }],
    ["nats://a,b:2,[::1]:3/", { servers: ["a", "b:2", "[::1]:3"] }],
    ["nats://h?prefix=a.b&group=c&segment=d", { prefix: "a.b", group: "c", segment: "d" }],
    ["nats://h?credentials=/a.creds&tls", { credentialsFile: "/a.creds", tls: {} }],
    ["nats://h?stream=S", { stream: { name: "S" } }],
    [
      "nats://h?stream=S&service=billing&from=all",
      { stream: { name: "S", service: "billing", from: "all" } },
    ],
    [
      "nats://h?stream=S&domain=hub&inbox=_IN",
      { stream: { name: "S", domain: "hub" }, inboxPrefix: "_IN" },
    ],
    ["nats://h?nkey=a.nk&ca=ca.pem", { nkeyFile: "a.nk", tls: { caFile: "ca.pem" } }],
    ["nats://h?stream=S&replicas=3", { stream: { name: "S", replicas: 3 } }],
    ["nats://h?tls=true", { tls: {} }],
    ["nats://h?waitForServer", { waitForServer: true }],
    ["nats://h?waitForServer=true", { waitForServer: true }],
    ["nats://h?waitForServer=false", { waitForServer: false }],
  ])("%j names servers and options", (url, options) => {
    expect(readNatsUrl(url)).toMatchObject({ options });
  });

  test("without waitForServer leaves that option to the caller", () => {
    expect(readNatsUrl("nats://h").options).not.toHaveProperty("waitForServer");
  });

  test("with tls=false does not require TLS, and does not silently override the option", async () => {
    expect(readNatsUrl("nats://h?tls=false").options).not.toHaveProperty("tls");
    expect(readNatsUrl("nats://h?tls=0").options).not.toHaveProperty("tls");
    expect(readNatsUrl("nats://h?tls=1").options).toHaveProperty("tls");
    await expect(natsUrls.make("nats://127.0.0.1:1?tls=false", { tls: {} })).rejects.toThrow(
      "the option tls requires TLS",
    );
  });

  test.each([
    ["nats://h?tls=false&ca=ca.pem", /ca requires TLS/],
    ["nats://h?waitForServer=30", /its waitForServer is 30; write it without a value/],
    ["nats://h/path", /a NATS URL is nats:\/\/HOST:PORT,HOST:PORT and parameters$/],
    ["nats://h?group=", /its group is empty$/],
    ["nats://h?stream=", /its stream is empty$/],
    ["nats://h?service=billing", /name one: stream=NAME$/],
    ["nats://h?replicas=3", /name one: stream=NAME$/],
    ["nats://h?password=a", /its parameter password is unknown/],
  ])("%s is refused with a suggestion", (url, message) => {
    expect(() => readNatsUrl(url)).toThrow(UsageError);
    expect(() => readNatsUrl(url)).toThrow(message);
  });
});
