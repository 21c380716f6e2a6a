/**
 * The ways in, by their column in docs/guarantees.md. To add one, list its server and its driver here,
 * and name it in the `lacks` of each scene whose promise it cannot keep.
 */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo, Socket } from "node:net";
import type { Plexus } from "plexo";
import { ClientServer } from "plexo/client/server";
import { MeshGanglion } from "plexo/mesh";
import { ownMesh } from "../../support/mesh-world.ts";
import type { Entrance, Way } from "./driver.ts";
import { startClient, startPlexus } from "./node-drivers.ts";
import { startPython } from "./python-driver.ts";
import { Setting } from "./types.ts";

export type WayName = "plexus" | "`plexo/client`" | "Python, `ws://`" | "Python, `mesh://`";

export const ways: ReadonlyMap<WayName, Way> = new Map([
  ["plexus", { listen: listenOnMesh, start: startPlexus }],
  ["`plexo/client`", { listen: listenForClients, start: startClient }],
  ["Python, `ws://`", { listen: listenForClients, start: startPython }],
  ["Python, `mesh://`", { listen: listenOnMesh, start: startPython }],
]);

export async function listenForClients(plexus: Plexus): Promise<Entrance> {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const clients = new ClientServer(plexus, { server, types: [Setting] });
  const sockets: Socket[] = [];
  const written: number[] = [];
  server.on("connection", (socket) => sockets.push(socket));
  return {
    // The server's window is not visible. It is closed if two further messages have added no byte.
    isFull() {
      written.push(sockets.reduce((sum, { bytesWritten }) => sum + bytesWritten, 0));
      return written.at(-1) === written.at(-3);
    },
    port: (server.address() as AddressInfo).port,
    urlThrough: (port) => `ws://127.0.0.1:${port}`,
    close: () => clients.close().then(() => void server.close()),
  };
}

async function listenOnMesh(plexus: Plexus): Promise<Entrance> {
  const options = { ...ownMesh(), discovery: false };
  let mesh: MeshGanglion;
  const open = async (): Promise<void> => {
    mesh = new MeshGanglion(options);
    plexus.infuse(mesh);
    await mesh.opened;
  };
  const close = (): Promise<void> => mesh.close({ lingerMs: 0 });
  await open();
  return {
    get port() {
      return mesh.port;
    },
    urlThrough: (port) =>
      `mesh://${options.name}?interface=127.0.0.1&discovery=off&port=0&peers=127.0.0.1:${port}`,
    isFull: () => mesh.stats().queueDepth > 0,
    suspend: close,
    resume: open,
    close,
  };
}
