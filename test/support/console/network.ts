/** A network for one test of the console. Everything in it is closed when the test ends. */
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { openGanglion, Plexus, type PlexusOptions } from "plexo";
import { onTestFinished } from "vitest";

export interface TestNetwork {
  /** For `--via`. */
  readonly via: string;
  /** Starts a program on the network, in this process. */
  readonly program: (name: string, options?: PlexusOptions) => Promise<Plexus>;
}

/** Multicast on loopback, with a port of its own. */
export async function openNetwork(): Promise<TestNetwork> {
  const socket = createSocket("udp4").bind(0, "127.0.0.1");
  await once(socket, "listening");
  const via = `multicast://239.255.0.0/16:${socket.address().port}?interface=127.0.0.1`;
  await once(socket.close(), "close");
  return { via, program: (name, options) => startProgram(name, via, options) };
}

export async function startProgram(
  name: string,
  via: string,
  options: PlexusOptions = {},
): Promise<Plexus> {
  const plexus = new Plexus({ name, ...options, ganglia: [await openGanglion(via)] });
  // Tests stop programs and misspell types on purpose.
  plexus.on("incident", () => {});
  onTestFinished(() => plexus.close({ lingerMs: 20 }));
  return plexus;
}
