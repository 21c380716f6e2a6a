import { describe, expect, test } from "vitest";
import { formatUrl } from "../../io/address.ts";
import { UsageError } from "../../util/errors.ts";
import { readPairUrl } from "./url.ts";

describe("a pair's URL", () => {
  test.each([
    ["pair://h:1", { host: "h", port: 1 }],
    ["pair://h", { host: "h", port: 5580 }],
    ["PAIR://h:0", { host: "h", port: 0 }],
    ["pair://[::1]:1", { host: "::1", port: 1 }],
    ["pair://bräuhaus.example:1", { host: "bräuhaus.example", port: 1 }],
    ["pair://br%C3%A4uhaus.example:1", { host: "bräuhaus.example", port: 1 }],
    ["pair+ipc:///run/x.sock", { path: "/run/x.sock" }],
    ["PAIR+IPC:///run/X.sock", { path: "/run/X.sock" }],
    ["pair+ipc://x.sock", { path: "x.sock" }],
    ["pair+ipc://run/x.sock", { path: "run/x.sock" }],
    ["pair+ipc://../x.sock", { path: "../x.sock" }],
    ["pair+ipc://@x", { path: "@x" }],
    ["pair+ipc:///a b/50%25%3F%23%c3%a9", { path: "/a b/50%?#é" }],
  ])("%j names an address", (url, address) => {
    const expected = { address, options: {} };
    expect(readPairUrl(url)).toEqual({ ...expected, bind: false });
    expect(readPairUrl(`${url}?bind=false`)).toEqual({ ...expected, bind: false });
    expect(readPairUrl(`${url}?bind`)).toEqual({ ...expected, bind: true });
  });

  test("accepts * for all addresses only for listening", () => {
    const address = { host: "*", port: 1 };
    expect(readPairUrl("pair://*:1?bind")).toMatchObject({ address, bind: true });
    for (const url of ["pair://*:1", "pair://*", "pair://*?segment=a", "pair://*?bind=false"]) {
      expect(() => readPairUrl(url)).toThrow(/to listen at; add \?bind, or name a host$/);
    }
  });

  test("is read as it is written", () => {
    for (const path of ["/run/x.sock", "/a b/50%?#é", "/;,/:@&=+$-_.!~*'()[]"]) {
      const read = readPairUrl(formatUrl("pair", { path }));
      expect(read).toEqual({ address: { path }, bind: false, options: {} });
    }
  });

  test.each(["pair://h:1", "pair+ipc:///run/x.sock"])("%s takes parameters", (url) => {
    const read = readPairUrl(`${url}?segment=a%20b&bind=true&curve=my.keys`);
    expect(read).toMatchObject({ bind: true, curveFile: "my.keys", options: { segment: "a b" } });
    for (const [parameters, message] of [
      ["?bind=no", /: its bind is no; write it without a value, or true or false$/],
      ["?bind&bind", /: it has bind more than once$/],
      ["?segment=", /: its segment has no name$/],
      [
        "?peers=h:1",
        /: its parameter peers is unknown; known: bind, curve, messageBytesMax, segment, echoGuardMs$/,
      ],
    ] as const) {
      expect(() => readPairUrl(url + parameters)).toThrow(UsageError);
      expect(() => readPairUrl(url + parameters)).toThrow(message);
    }
  });

  test.each([
    ["pair:///run/x.sock", /a pair URL is pair:\/\/HOST:PORT and parameters, nothing else$/],
    ["pair://", /it names no host: pair:\/\/HOST:PORT$/],
    ["pair://h:65536", /: its port is 65536; a port is a number from 0 to 65535$/],
    ["pair://[::1]:99999?bind", /: its port is 99999; a port is a number from 0 to 65535$/],
    ["pair://h:-1", /: its port is -1; a port is a number from 0 to 65535$/],
    ["pair://h:http", /: its port is http; a port is a number from 0 to 65535$/],
    ["pair://h:1&bind", /: \? begins its parameters, .*: pair:\/\/h:1\?bind$/],
    ["pair://h&bind", /: \? begins its parameters, .*: pair:\/\/h\?bind$/],
    ["pair://h:1,2", /: its port is 1,2; a port is a number from 0 to 65535$/],
    ["pair://::1:5580", /: an IPv6 address needs brackets: pair:\/\/\[::1\]:PORT$/],
    ["pair://[::1", /: an IPv6 address needs brackets: pair:\/\/\[::1\]:PORT$/],
    [
      "pair://[fe80::1%eth0]:1",
      /: a URL cannot contain the zone eth0 of an address; give host and port/,
    ],
    [
      "pair://[fe80::1%25eth0]",
      /: a URL cannot contain the zone eth0 of an address; give host and port/,
    ],
    ["pair://h%:1", /: a % in its host escapes no character; write % itself as %25$/],
    ["pair://a b", /: it names no host: pair:\/\/HOST:PORT$/],
    ["pair://a b:65535", /: it names no host: pair:\/\/HOST:PORT$/],
    ["pair+ipc://", /it names no path: pair\+ipc:\/\/\/PATH$/],
    ["pair+ipc://?bind", /it names no path: pair\+ipc:\/\/\/PATH$/],
    ["pair+ipc:/run/x.sock", /a pair\+ipc URL is pair\+ipc:\/\/\/PATH and parameters; write # in /],
    ["pair+ipc:///run/#1", /a pair\+ipc URL is pair\+ipc:\/\/\/PATH and parameters; write # in /],
    ["pair+ipc:///run/50%", /a % in its path escapes no character; write % itself as %25$/],
  ])("%s is refused, and the error says why", (url, message) => {
    expect(() => readPairUrl(url)).toThrow(UsageError);
    expect(() => readPairUrl(url)).toThrow(message);
  });
});
