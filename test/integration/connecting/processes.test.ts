import { spawn } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:net";
import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { BuiltPackage } from "../../support/built-package.ts";
import { needs } from "../../support/platform.ts";
import { SlowListener } from "../../support/slow-listener.ts";

let built: BuiltPackage;

beforeAll(() => {
  built = new BuiltPackage();
});

afterAll(() => built.remove());

/** Runs a program of this folder. Resolves with what it has printed, and its exit code. */
async function run(program: string, ...args: readonly string[]): Promise<readonly unknown[]> {
  const file = fileURLToPath(new URL(program, import.meta.url));
  const child = spawn(process.execPath, [file, built.file("ganglion/pair.js"), ...args], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  onTestFinished(() => void child.kill("SIGKILL"));
  let printed = "";
  child.stdout.setEncoding("utf8").on("data", (text: string) => {
    printed += text;
  });
  const [code] = await once(child, "close");
  return [printed, code];
}

test("an unreferenced pair lets the process end although a host does not answer", async () => {
  needs("POSIX signals");
  const silent = await SlowListener.start();
  onTestFinished(() => silent.stop());
  // It would try for a day.
  expect(await run("unreferenced.js", `${silent.address.port}`)).toEqual(["", 0]);
});

test("the workers of a cluster do not share a port", async () => {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as { readonly port: number };
  server.close();
  await once(server, "close");
  const [printed] = await run("cluster.js", `${port}`);
  const { fixed, free } = JSON.parse(String(printed)) as Readonly<Record<string, string[]>>;
  expect(fixed).toEqual([`${port}`, expect.stringMatching(/: in use by a listening process/)]);
  expect(new Set(free).size).toBe(2);
});
