import { once } from "node:events";
import { type AddressInfo, createConnection, createServer, type Socket } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { SocketGuard } from "../../../src/io/socket-guard.ts";
import { turn } from "../../../src/testing/until.ts";

/** What connects to a server of this test, which may have something to say. */
async function connector(greeting?: string): Promise<() => Socket> {
  const server = createServer((socket) => {
    socket.on("error", () => {});
    if (greeting !== undefined) socket.write(greeting);
  });
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  const sockets: Socket[] = [];
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  return () => {
    const socket = createConnection((server.address() as AddressInfo).port, "127.0.0.1");
    sockets.push(socket);
    return socket;
  };
}

test("a failed call leaves none of its sockets, and does not affect those of others", async () => {
  const connect = await connector();
  const own: Socket[] = [];
  const failing = new SocketGuard().during(async () => {
    own.push(connect());
    await turn();
    own.push(connect());
    throw new Error("no");
  });
  const other = connect();
  await expect(failing).rejects.toThrow("no");
  expect(own.map(({ destroyed }) => destroyed)).toEqual([true, true]);
  expect(other.destroyed).toBe(false);
});

test("a successful call keeps its socket, even if the guard is closed later", async () => {
  const connect = await connector();
  const guard = new SocketGuard();
  const socket = await guard.during(async () => connect());
  guard.close();
  expect(socket.destroyed).toBe(false);
});

test("sockets that a call opens after the guard was closed are closed, too", async () => {
  const connect = await connector();
  const guard = new SocketGuard();
  await guard.during(async () => {
    const first = connect();
    guard.close();
    expect(first.destroyed).toBe(true);
    const second = connect();
    await once(second, "close");
  });
});

test("a call that has heard from its peer keeps its socket until it ends", async () => {
  const connect = await connector("hello");
  const guard = new SocketGuard();
  let socket: Socket | undefined;
  const failing = guard.during(async () => {
    socket = connect();
    await once(socket, "data");
    guard.close();
    expect(socket.destroyed).toBe(false);
    throw new Error("no");
  });
  await expect(failing).rejects.toThrow("no");
  expect(socket?.destroyed).toBe(true);
});

test("a socket that has connected to itself is closed", async () => {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  server.close();
  await once(server, "close");
  await new SocketGuard().during(async () => {
    const socket = createConnection({ port, host: "127.0.0.1", localPort: port });
    await once(socket, "connect");
    await once(socket, "close");
  });
  // Somebody else can have the port.
  server.listen(port, "127.0.0.1");
  await once(server, "listening");
  expect(server.listening).toBe(true);
  server.close();
});
