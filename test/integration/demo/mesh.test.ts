import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { Mesh, takesSockets } from "../../../demo/launch/mesh.ts";
import { readPubSubUrl } from "../../../src/ganglion/pubsub/url.ts";
import { needs } from "../../support/platform.ts";

const names = ["load", "alerts", "logger"];

describe("Mesh", () => {
  test("each program publishes at its own path, and listens to all others", () => {
    needs("Unix-domain sockets");
    const mesh = Mesh.atPaths(names, "/tmp/demo");
    expect(mesh.urlOf("alerts")).toBe(
      "pubsub+ipc:///tmp/demo/alerts.sock?peers=/tmp/demo/load.sock,/tmp/demo/logger.sock",
    );
  });

  test.each(["/tmp/50% off", "/tmp/a+b", "/tmp/who?", "/tmp/#1", "/tmp/salt & pepper", "/tmp/ä"])(
    "the paths in %s are the same in a URL",
    (folder) => {
      needs("Unix-domain sockets");
      expect(readPubSubUrl(Mesh.atPaths(names, folder).urlOf("load"))).toMatchObject({
        bind: { path: join(folder, "load.sock") },
        peers: [{ path: join(folder, "alerts.sock") }, { path: join(folder, "logger.sock") }],
      });
    },
  );

  test("over TCP each program has its own port", async () => {
    const mesh = await Mesh.atPorts(names);
    const urls = names.map((name) => readPubSubUrl(mesh.urlOf(name)));
    const ports = urls.map((url) => url.bind?.port);
    expect(new Set(ports).size).toBe(3);
    expect(urls[0]).toMatchObject({
      peers: [
        { host: "127.0.0.1", port: ports[1] },
        { host: "127.0.0.1", port: ports[2] },
      ],
    });
  });

  test("a program outside the mesh can listen to one in it", async () => {
    needs("Unix-domain sockets");
    expect(Mesh.atPaths(names, "/tmp/demo").urlToHear("load")).toBe(
      "pubsub+ipc://?peers=/tmp/demo/load.sock",
    );
    expect((await Mesh.atPorts(names)).urlToHear("load")).toMatch(
      /^pubsub:\/\/\?peers=127\.0\.0\.1:2\d{4}$/,
    );
  });

  test("a program outside the mesh has no URL", () => {
    expect(() => Mesh.atPaths(names, "/tmp/demo").urlOf("memory")).toThrow(
      "memory is no part of the mesh",
    );
  });
});

test("sockets are not used on Windows, nor in folders whose path is too long or has a comma", () => {
  expect(takesSockets("/tmp/demo", "linux")).toBe(true);
  expect(takesSockets("/tmp/demo", "win32")).toBe(false);
  expect(takesSockets(`/tmp/${"a".repeat(80)}`, "darwin")).toBe(false);
  expect(takesSockets("/tmp/a,b", "linux")).toBe(false);
});
