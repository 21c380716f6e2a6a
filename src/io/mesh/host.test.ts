/** How a member of a mesh deals with the ports and addresses of its host. */
import { EventEmitter } from "node:events";
import { syncBuiltinESMExports } from "node:module";
import net from "node:net";
import os from "node:os";
import { expect, onTestFinished, test } from "vitest";
import { MeshInterfaces } from "../../../src/io/mesh/interfaces.ts";
import { listen } from "../../../src/io/mesh/listen.ts";

function replace(module: object, name: string, value: unknown): void {
  const install = (each: unknown): void => {
    Reflect.set(module, name, each);
    syncBuiltinESMExports();
  };
  const real: unknown = Reflect.get(module, name);
  onTestFinished(() => install(real));
  install(value);
}

test("with the rules of Windows, members skip a reserved port and share none", async () => {
  const bound: string[] = [];
  class Server extends EventEmitter {
    listen({ host, port }: net.ListenOptions, listening: () => void): void {
      if (port === 5600) this.emit("error", { code: "EACCES" });
      else if (bound.includes(`${host}:${port}`)) this.emit("error", { code: "EADDRINUSE" });
      else {
        bound.push(`${host}:${port}`);
        listening();
      }
    }
  }
  replace(net, "createServer", () => new Server());
  const hooks = { accepted: () => {}, failed: () => {} };
  for (const host of ["127.0.0.1", "0.0.0.0", "127.0.0.1"]) await listen(host, undefined, hooks);
  expect(bound).toEqual(["127.0.0.1:5601", "127.0.0.1:5602", "0.0.0.0:5602", "127.0.0.1:5603"]);
  await expect(listen("0.0.0.0", 5600, hooks)).rejects.toThrow("EACCES");
});

function interfacesWith(addresses: readonly string[]): MeshInterfaces {
  const eth0 = addresses.map((address) => ({ address, netmask: "255.255.255.0", family: "IPv4" }));
  replace(os, "networkInterfaces", () => ({ eth0 }));
  return new MeshInterfaces(undefined, false);
}

test.each([
  ["survives the loss of its link", ["10.0.0.2", "172.17.0.1"], ["172.17.0.1"], false],
  ["survives the return of its link", [], ["10.0.0.2"], false],
  ["ends when another address appears", [], ["10.0.1.2"], true],
  ["ends if a second link leads to its subnet", ["10.0.0.2", "10.0.0.3"], ["10.0.0.3"], true],
])("a connection %s", (_, before, after, isReplaced) => {
  expect(interfacesWith(after).hasReplaced("10.0.0.2", interfacesWith(before))).toBe(isReplaced);
});
