import { once } from "node:events";
import { type AddressInfo, connect, type Server, type Socket } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { bindTcp } from "../../../src/io/bind.ts";
import { Mailbox } from "../../support/zmtp/mailbox.ts";

const visitors = new Mailbox<Socket>();
const hooks = { accepted: (socket: Socket) => visitors.put(socket), failed: () => {} };
const anyPort = { host: "brewery.example", port: 0 };

function closeAfterwards(servers: readonly Server[]): void {
  onTestFinished(() => {
    for (const server of servers) server.close();
  });
}

test("a name is bound at each of its addresses that this machine has, with one port", async () => {
  // RFC 5737: for documentation, so that nobody has them.
  const addresses = ["192.0.2.1", "127.0.0.1", "::1"];
  const { bound, first } = await bindTcp(anyPort, hooks, () => Promise.resolve(addresses));
  closeAfterwards(bound);
  expect(first).toEqual({ host: "127.0.0.1", port: expect.any(Number) });
  const places = bound.map((server) => server.address() as AddressInfo);
  // Some machines have no IPv6.
  expect(["127.0.0.1", "127.0.0.1 ::1"]).toContain(places.map(({ address }) => address).join(" "));
  for (const { address, port } of places) {
    expect(port).toBe(first.port);
    const visitor = connect(port, address);
    await once(visitor, "connect");
    visitor.destroy();
    (await visitors.take()).destroy();
  }
});

test("a name without an address of this machine is refused", async () => {
  const elsewhere = bindTcp(anyPort, hooks, () => Promise.resolve(["192.0.2.1", "198.51.100.1"]));
  await expect(elsewhere).rejects.toMatchObject({ code: "EADDRNOTAVAIL" });
});

test("if no port is free at all addresses, none stays in use", async () => {
  const twice = ["127.0.0.1", "127.0.0.1"];
  const taken = bindTcp(anyPort, hooks, () => Promise.resolve(twice));
  await expect(taken).rejects.toMatchObject({ code: "EADDRINUSE" });
  const { port } = (await taken.catch((cause: unknown) => cause)) as { readonly port: number };
  const { bound } = await bindTcp({ host: "127.0.0.1", port }, hooks);
  closeAfterwards(bound);
  expect(bound.length).toBe(1);
});
