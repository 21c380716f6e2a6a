import { describe, expect, test } from "vitest";
import { UsageError } from "../../util/errors.ts";
import { readPubSubUrl } from "./url.ts";

describe("the URL of a pub/sub node", () => {
  const h1 = { host: "h", port: 1 };

  test.each([
    ["pubsub://h:1", h1, []],
    ["pubsub://h", { host: "h", port: 5570 }, []],
    ["pubsub://h:1?peers=h:1", h1, [h1]],
    [
      "pubsub://h:1?peers=h,[::1]:2",
      h1,
      [
        { host: "h", port: 5570 },
        { host: "::1", port: 2 },
      ],
    ],
    ["pubsub+ipc:///run/x.sock", { path: "/run/x.sock" }, []],
    ["pubsub+ipc:///a?peers=/b,c", { path: "/a" }, [{ path: "/b" }, { path: "c" }]],
    ["pubsub+ipc:///a?peers=/50%25", { path: "/a" }, [{ path: "/50%" }]],
    ["pubsub://?peers=h:1", undefined, [h1]],
    ["pubsub+ipc://?peers=/b,c", undefined, [{ path: "/b" }, { path: "c" }]],
  ])("%j names the address to publish at, and the peers", (url, bind, peers) => {
    const expected = { bind, peers, options: {} };
    expect(readPubSubUrl(url)).toEqual(expected);
    const withCurve = `${url}${url.includes("?") ? "&" : "?"}curve=my.keys`;
    expect(readPubSubUrl(withCurve)).toEqual({ ...expected, curveFile: "my.keys" });
  });

  test.each([
    [
      "pubsub://h:1?bind",
      /: its parameter bind is unknown; known: peers, curve, .*, segment, echoGuardMs$/,
    ],
    ["pubsub://h:1?peers=", /: one of its peers is empty; put one comma between two peers$/],
    [
      "pubsub://h:1?peers=a:1,,b:2",
      /: one of its peers is empty; put one comma between two peers$/,
    ],
    ["pubsub://h:1?peers=pubsub://a:1", /: its peer pubsub:\/\/a:1 is not HOST:PORT$/],
    ["pubsub://*:1?peers=*:1", /: its peer \*:1 is not HOST:PORT$/],
    ["pubsub://h:1?peers=/run/x.sock", /: its peer \/run\/x.sock is not HOST:PORT$/],
    ["pubsub://", /: it names no host: pubsub:\/\/HOST:PORT$/],
    ["pubsub://?segment=a", /: it names neither an address to publish at nor peers: /],
    ["pubsub+ipc://?segment=a", /: it names neither an address to publish at nor peers: /],
    ["pubsub://?peers=h:1#x", /: a pubsub URL is pubsub:\/\/HOST:PORT and parameters/],
  ])("%s is refused with a suggestion", (url, message) => {
    expect(() => readPubSubUrl(url)).toThrow(UsageError);
    expect(() => readPubSubUrl(url)).toThrow(message);
  });
});
