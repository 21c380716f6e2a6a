/**
 * Locks a directory on Linux, where Node has no `flock`. A Unix-domain socket accepts connections
 * exactly as long as its process lives, also from other containers.
 *
 * Each contender first listens on a socket with a unique name, and then probes all others. It wins
 * only if none is alive. Of two contenders, the later one to listen sees the other, so they cannot
 * both win. Names are never reused, so removing a dead socket cannot remove a successor's lock.
 */
import {
  chmodSync,
  closeSync,
  existsSync,
  openSync,
  readdirSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { Worker } from "node:worker_threads";
import { pathBytesMax } from "./check-address.ts";
import { randomUint32 } from "./entropy.ts";
import { giveToDirectoryOwner } from "./owner.ts";

interface SocketLock {
  isHeld(): boolean;
  release(): void;
}

/** Groups: the holder. The digits are the monotonic time, then a random number. */
const namePattern = /^lock-[\da-f]{24}-(.*)$/;
/** How often to probe later contenders, which normally withdraw at once, before giving up. */
const probesMax = 50;
const probePauseMs = 20;
const probeTimeoutMs = 30_000;

/** Returns the lock, or the name of its holder. */
export function lockWithSocket(directory: string, self: string): SocketLock | string {
  const hex = (value: bigint | number, digits: number) => value.toString(16).padStart(digits, "0");
  const name = `lock-${hex(process.hrtime.bigint(), 16)}${hex(randomUint32(), 8)}-${self}`;
  const path = join(directory, name);
  const descriptor = openSync(directory, "r");
  const addressOf = (entry: string): string => {
    const direct = join(directory, entry);
    const fits = Buffer.byteLength(direct) <= pathBytesMax;
    return fits ? direct : `/proc/self/fd/${descriptor}/${entry}`;
  };
  const server = createServer((socket) => socket.destroy()).unref();
  server.on("error", () => {});
  const lock: SocketLock = {
    isHeld: () => existsSync(path),
    release() {
      // This removes the socket's file, by an address that may need the descriptor.
      server.close();
      closeSync(descriptor);
    },
  };
  try {
    // With `exclusive`, a cluster worker also listens by itself, and synchronously.
    server.listen({ path: addressOf(name), exclusive: true });
    if (!server.listening) explainListenFailure(path);
    giveToDirectoryOwner(path);
    const rival = findRival(directory, name, addressOf);
    // A rival that probed between our bind and listen has removed our socket as dead.
    if (rival === undefined && lock.isHeld()) {
      chmodSync(path, 0o600);
      return lock;
    }
    lock.release();
    return namePattern.exec(rival ?? "")?.[1] ?? "";
  } catch (error) {
    lock.release();
    throw error;
  }
}

/** Node reports the cause only later. An ordinary file fails for the same cause, if it is general. */
function explainListenFailure(path: string): never {
  writeFileSync(path, "", { mode: 0o600 });
  rmSync(path);
  throw new Error(
    "its lock is a Unix-domain socket, which cannot be created there; use a local file system",
  );
}

/**
 * Returns the name of a live socket other than `own`. If there is none, removes the dead ones.
 * @throws {Error} if this user may not probe a socket.
 */
function findRival(
  directory: string,
  own: string,
  addressOf: (name: string) => string,
): string | undefined {
  for (let probes = 1; ; probes++) {
    const others = readdirSync(directory).filter((name) => name !== own && namePattern.test(name));
    const found = probe(others.map(addressOf));
    const [earliest] = others.filter((_, index) => found[index] === states.alive).sort();
    if (earliest === undefined) {
      const forbidden = others.find((_, index) => found[index] === states.forbidden);
      if (forbidden !== undefined) {
        throw new Error(
          `its lock ${join(directory, forbidden)} belongs to another user, and this user has no ` +
            "permission to check it. If the process in its name has ended, delete that file",
        );
      }
      for (const name of others) rmSync(join(directory, name), { force: true });
      return undefined;
    }
    // The earliest contender waits for the others to withdraw, so that one of them wins.
    if (earliest < own || probes === probesMax) return earliest;
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, probePauseMs);
  }
}

const states = { alive: 0, dead: 1, forbidden: 2 } as const;

/**
 * Sets `results[1 + index]` to each socket's state, and then `results[0]`. Any other error, such as the
 * full backlog of a paused process, does not prove that the process has ended.
 */
const probeSource = `
Promise.all([import("node:net"), import("node:worker_threads")]).then(async ([net, threads]) => {
  const { addresses, results } = threads.workerData;
  for (const [index, address] of addresses.entries()) {
    const socket = net.connect(address);
    const error = await new Promise((resolve) => socket.on("connect", resolve).on("error", resolve));
    socket.destroy();
    if (error?.code === "ECONNREFUSED" || error?.code === "ENOENT") Atomics.store(results, 1 + index, ${states.dead});
    if (error?.code === "EACCES") Atomics.store(results, 1 + index, ${states.forbidden});
  }
  Atomics.store(results, 0, 1);
  Atomics.notify(results, 0);
});`;

/** The state of each socket. Node cannot connect synchronously, so a thread does it. */
function probe(addresses: readonly string[]): number[] {
  if (addresses.length === 0) return [];
  const results = new Int32Array(new SharedArrayBuffer(4 * (1 + addresses.length)));
  // Without the program's options and environment, the thread loads none of its preloaded modules.
  const options = { eval: true, execArgv: [], env: {}, workerData: { addresses, results } };
  const worker = new Worker(probeSource, options);
  worker.on("error", () => {}).unref();
  if (Atomics.wait(results, 0, 0, probeTimeoutMs) === "timed-out") {
    void worker.terminate();
    throw new Error("the thread that checks its lock did not finish");
  }
  return addresses.map((_, index) => Atomics.load(results, 1 + index));
}
