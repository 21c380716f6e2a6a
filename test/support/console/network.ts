/** A network for one test of the console. Everything in it is closed when the test ends. */
import { openGanglion, Plexus, type PlexusOptions } from "plexo";
import { onTestFinished } from "vitest";
import { freePort } from "../free-port.ts";

export interface TestNetwork {
  /** For `--via`. */
  readonly via: string;
  /** Starts a program on the network, in this process. */
  readonly program: (name: string, options?: PlexusOptions) => Promise<Plexus>;
}

/** Multicast on loopback, with a port of its own. */
export async function openNetwork(): Promise<TestNetwork> {
  const via = `multicast://239.255.0.0/16:${await freePort()}?interface=127.0.0.1`;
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
