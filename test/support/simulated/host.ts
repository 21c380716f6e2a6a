/**
 * A simulated host, for tests whose result depends on time: virtual time, and TCP and UDP in memory.
 *
 * Pair, pub/sub, multicast and a mesh without a key run on it, as do `Relay`, `freePort` and the command.
 * A test waits as it does in real time, with `await`, `sleep`, `until` and `expect.poll`. The clock
 * advances only while all programs are idle, so the load of the machine cannot change a result.
 *
 * WebSockets, Unix-domain sockets, child processes, `node:timers/promises`, `vi.waitFor` and
 * concurrent tests do not work on it. Use it only in the unit project: `freePort` would remember a
 * range of ports that it has not really reserved.
 */
import dgram from "node:dgram";
import { syncBuiltinESMExports } from "node:module";
import net from "node:net";
import { beforeEach, vi } from "vitest";
import { startVirtualTime } from "./clock.ts";
import { MemoryTcp } from "./tcp.ts";
import { MemoryUdp } from "./udp.ts";

export { sleep } from "./clock.ts";

/** Gives each test of the file a simulated host of its own. */
export function useSimulatedHost(): { udp: MemoryUdp } {
  const host = { udp: new MemoryUdp() };
  // Real time. The first test of a worker loads the transports, which takes seconds on a busy machine.
  vi.setConfig({ testTimeout: 60_000 });
  beforeEach((context) => {
    const real = { connect: net.connect, createServer: net.createServer };
    const realUdp = { createSocket: dgram.createSocket };
    const { connect, createServer } = new MemoryTcp();
    host.udp = new MemoryUdp();
    install({ connect, createServer }, { createSocket: host.udp.createSocket });
    const stopVirtualTime = startVirtualTime(context);
    // These callbacks run in reverse order, so the programs of the test close first.
    context.onTestFinished(() => {
      stopVirtualTime();
      install(real, realUdp);
    });
  });
  return host;
}

function install(tcp: object, udp: object): void {
  Object.assign(net, tcp);
  Object.assign(dgram, udp);
  syncBuiltinESMExports();
}
