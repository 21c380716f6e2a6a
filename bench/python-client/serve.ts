import { spawn } from "node:child_process";
import { once } from "node:events";
import process from "node:process";
import { createInterface } from "node:readline";
import { endWithUs } from "../../test/support/end-with-us.ts";

interface Serve extends AsyncDisposable {
  readonly url: string;
  readonly pid: number;
  readonly port: number;
  readonly token: string;
}

/** Starts `plexo serve` on a mesh of its own, without a log. */
export async function startServe(): Promise<Serve> {
  const url = `mesh://python-${process.pid}?interface=127.0.0.1`;
  const child = spawn(process.execPath, ["dist/cli/main.js", "serve", url, "--port", "0"], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  endWithUs(child);
  const ended = once(child, "exit");
  const first = await createInterface(child.stdout)[Symbol.asyncIterator]().next();
  if (first.done) throw new Error("plexo serve has ended before it printed its address");
  const { port, hash } = new URL(first.value);
  return {
    url,
    pid: child.pid ?? 0,
    port: Number(port),
    token: hash.replace("#token=", ""),
    async [Symbol.asyncDispose]() {
      child.kill();
      await ended;
    },
  };
}
