import { afterEach, describe, expect, test, vi } from "vitest";
import { allNeed, needs } from "../../test/support/platform.ts";
import { UsageError } from "../util/errors.ts";
import type { IpcAddress, TcpAddress } from "./address.ts";
import { checkAddress, checkRemoteAddress, pathBytesMax } from "./check-address.ts";

afterEach(() => {
  vi.restoreAllMocks();
});

describe("an address of TCP", () => {
  test("needs a host and a port", () => {
    checkAddress({ host: "h", port: 0 });
    checkAddress({ host: "h", port: 65_535 });
    for (const [host, port] of [
      ["", 1],
      ["h", -1],
      ["h", 65_536],
      ["h", 1.5],
      ["h", Number.NaN],
    ] as const) {
      expect(() => checkAddress({ host, port })).toThrow(UsageError);
    }
    // As a program without types may give it.
    expect(() => checkAddress({ port: 1 } as TcpAddress)).toThrow(
      "address undefined:1: it needs a host, and a port from 0 to 65535",
    );
  });
});

test("an address to connect to needs a valid port", () => {
  needs("Unix-domain sockets");
  expect(checkRemoteAddress({ host: "h", port: 1 })).toEqual({ host: "h", port: 1 });
  expect(checkRemoteAddress({ path: "/run/x.sock" })).toEqual({ path: "/run/x.sock" });
  expect(() => checkRemoteAddress({ host: "h", port: 0 })).toThrow(
    "invalid port 0 for a connection to h; port 0 only works for listening, where it selects any free port",
  );
  expect(() => checkRemoteAddress({ host: "h", port: -1 })).toThrow(UsageError);
  expect(() => checkRemoteAddress({ host: "*", port: 1 })).toThrow(
    /^the host \* only works for listening, /,
  );
});

describe("a path", () => {
  allNeed("Unix-domain sockets");

  test("cannot be combined with a host or a port", () => {
    for (const more of [{ host: "h" }, { port: 1 }, { host: "h", port: 1 }]) {
      const address: unknown = { path: "/run/x.sock", ...more };
      // As a program without types may give it.
      expect(() => checkAddress(address as IpcAddress)).toThrow(
        /^an address of path \/run\/x\.sock has host/,
      );
    }
  });

  test("is relative to the working directory unless it is absolute", () => {
    vi.spyOn(process, "cwd").mockReturnValue("/home/ada");
    expect(checkAddress({ path: "/run/x.sock" })).toEqual({ path: "/run/x.sock" });
    expect(checkAddress({ path: "x.sock" })).toEqual({ path: "/home/ada/x.sock" });
    expect(checkAddress({ path: "../x.sock" })).toEqual({ path: "/home/x.sock" });
  });

  test("has at most as many bytes as the system allows", () => {
    const longest = `/${"x".repeat(pathBytesMax - 1)}`;
    expect(checkAddress({ path: longest })).toEqual({ path: longest });
    expect(() => checkAddress({ path: `${longest}x` })).toThrow(
      `: it has ${pathBytesMax + 1} bytes, and the limit is ${pathBytesMax}`,
    );
    expect(() => checkAddress({ path: `/${"é".repeat(60)}` })).toThrow(/: it has 121 bytes, /);
  });

  test("that is relative is measured including the working directory", () => {
    vi.spyOn(process, "cwd").mockReturnValue(`/${"x".repeat(pathBytesMax - 3)}`);
    expect(checkAddress({ path: "x" })).toEqual({ path: expect.stringMatching(/\/x$/) });
    expect(() => checkAddress({ path: "xx" })).toThrow(UsageError);
  });

  test.each([
    ["", /^path "" is not a valid socket path: it is empty$/],
    ["@brewery", /abstract names are not supported; a file of that name is \.\/@brewery$/],
    ["\0brewery", /abstract names are not supported; a file of that name is \.\/@brewery$/],
    ["/run/a\0b", /no file can have such a name$/],
    ["/run/\ud800", /no file can have such a name$/],
  ])("%j is not valid", (path, message) => {
    expect(() => checkAddress({ path })).toThrow(UsageError);
    expect(() => checkAddress({ path })).toThrow(message);
  });

  test("is refused on Windows, and the error says what to use", () => {
    const platform = Object.getOwnPropertyDescriptor(process, "platform");
    Object.defineProperty(process, "platform", { ...platform, value: "win32" });
    try {
      expect(() => checkAddress({ path: "/run/x.sock" })).toThrow(/on Windows; use TCP/);
    } finally {
      Object.defineProperty(process, "platform", platform ?? {});
    }
  });
});
