/** Runs before each file of the unit project, and makes sockets and child processes throw. */
import childProcess from "node:child_process";
import dgram from "node:dgram";
import { syncBuiltinESMExports } from "node:module";
import net from "node:net";
import { afterEach } from "vitest";

const refusals: Error[] = [];

function forbid(owner: object, names: readonly string[], action: string): void {
  const refuse = (): never => {
    const error = new Error(`a unit test must not ${action}; move it to test/integration/`);
    refusals.push(error);
    throw error;
  };
  for (const name of names) Reflect.set(owner, name, refuse);
}

forbid(net.Socket.prototype, ["connect"], "open a connection");
forbid(net.Server.prototype, ["listen"], "listen on a socket");
forbid(dgram.Socket.prototype, ["bind"], "open a UDP socket");
forbid(childProcess.ChildProcess.prototype, ["spawn"], "start a process");
forbid(childProcess, ["spawnSync", "execSync", "execFileSync"], "start a process");
syncBuiltinESMExports();

// The code under test may have caught the error, as a transport does before it reconnects.
afterEach(() => {
  const [first] = refusals.splice(0);
  if (first !== undefined) throw first;
});
