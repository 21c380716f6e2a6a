/**
 * Host: the machine of one program. Node imports this file first, also for the `plexo` command. It gives the
 * operator control of the link and the clock, without root, and sends heartbeats that reveal stalls.
 */
import { Socket as UdpSocket } from "node:dgram";
import { readFileSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { Socket as TcpSocket } from "node:net";
import os from "node:os";
import { nowMs } from "./history.ts";

/** While the link is cut, datagrams are lost and TCP data waits. The delay applies to incoming data. */
export const host = { isCut: false, delayMs: 0, clockErrorMs: 0, isResting: false };
export type HostChange = Partial<typeof host>;

const waiting: { readonly dueMs: number; readonly act: () => void }[] = [];
let timer: NodeJS.Timeout | undefined;

host.delayMs = Number(process.env["BREWERY_DELAY_MS"]);
process.on("message", (change: HostChange) => {
  Object.assign(host, change);
  release();
});
process.channel?.unref();

// A process that runs or waits for a CPU most of the time has a backlog, and sends no heartbeat.
let last = { atMs: nowMs(), busyMs: 0 };
setInterval(() => {
  const [runNs, waitNs] = readFileSync("/proc/self/schedstat", "utf8").split(" ").map(Number);
  const [atMs, busyMs] = [nowMs(), (runNs + waitNs) / 1e6];
  if (busyMs - last.busyMs < (atMs - last.atMs) * 0.6) process.send?.({ atMs }, () => {});
  last = { atMs, busyMs };
}, 250).unref();

const trueNow = Date.now;
Date.now = () => trueNow() + host.clockErrorMs;
// A log corrects its earlier times only within an hour of the boot, which must not depend on the real machine.
os.uptime = () => process.uptime();

// plexo may rely on the speed of loopback, so loopback poses as the interface of a LAN.
const interfaces = os.networkInterfaces();
for (const address of Object.values(interfaces).flat()) if (address) address.internal = false;
os.networkInterfaces = () => interfaces;
syncBuiltinESMExports();

intercept(UdpSocket, "emit", (_, act, [event]) => {
  return event === "message" ? host.isCut || pass(act, host.delayMs) : act();
});
intercept(UdpSocket, "send", (_, act, args) => {
  return host.isCut ? process.nextTick(args.at(-1) as () => void, null) : act();
});
for (const method of ["push", "_write", "_writev"]) {
  intercept(TcpSocket, method, (socket, act) => {
    // Standard output is a socket too.
    if (socket.localPort === undefined) return act();
    return pass(() => socket.destroyed || act(), method === "push" ? host.delayMs : 0);
  });
}

type Around<T> = (self: T, act: () => unknown, args: unknown[]) => unknown;

function intercept<T>(type: { prototype: T }, method: string, around: Around<T>): void {
  const methods = type.prototype as Record<string, (...args: unknown[]) => unknown>;
  const original = methods[method];
  methods[method] = function (this: T, ...args) {
    return around(this, () => original?.apply(this, args), args);
  };
}

/** Runs `act` after the delay, in order, and not while the link is cut. */
function pass(act: () => unknown, delayMs: number): unknown {
  if (!host.isCut && delayMs === 0 && waiting.length === 0) return act();
  if (waiting.push({ dueMs: nowMs() + delayMs, act }) === 1) release();
  return true;
}

function release(): void {
  clearTimeout(timer);
  if (waiting[0] === undefined || host.isCut) return;
  const next = (): void => {
    while (waiting[0]?.dueMs <= nowMs()) waiting.shift()?.act();
    release();
  };
  timer = setTimeout(next, Math.max(0, waiting[0].dueMs - nowMs()));
}
