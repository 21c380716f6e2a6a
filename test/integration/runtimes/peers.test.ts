/** WebSocket and mesh peers in their own process: in Node, or in the runtime that scripts/test-runtimes.js names. */
import { spawn, spawnSync } from "node:child_process";
import { randomBytes, randomUUID } from "node:crypto";
import { once } from "node:events";
import { cpSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { WebSocketGanglion } from "../../../src/ganglion/websocket/index.ts";
import { openGanglion } from "../../../src/index.ts";
import type { Plexus } from "../../../src/plexus/plexus.ts";
import { BuiltPackage } from "../../support/built-package.ts";
import { freePort } from "../../support/free-port.ts";
import { quietPlexus } from "../../support/wired.ts";
import { Double, Level, Note, serve } from "../websocket/site.ts";

const [runtime = process.execPath, ...runtimeOptions] =
  process.env["PROGRAM_RUNTIME"]?.split(" ") ?? [];
let built: BuiltPackage;

beforeAll(() => {
  built = new BuiltPackage();
  cpSync("test/integration/runtimes/peer.js", built.file("../peer.js"));
});

afterAll(() => built.remove());

/** Uses state, a request and a message with the peer, which must then exit by itself. */
async function talkTo(plexus: Plexus, url: string, args = [built.file("../peer.js")]) {
  const namespace = Note.name.split(".Note.")[0] ?? "";
  const child = spawn(runtime, [...runtimeOptions, ...args, url, namespace], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  onTestFinished(() => void child.kill("SIGKILL"));
  const closed = once(child, "close");
  let printed = "";
  child.stdout.on("data", (text: Buffer) => (printed += text.toString()));
  await expect.poll(() => printed).toBe("ready\n");
  const levels = plexus.state(Level);
  await expect.poll(() => [...levels.entries()]).toMatchObject([{ value: 7 }]);
  const reply = await plexus.ask(Double, 21, { timeoutMs: 30_000 });
  await plexus.transmit(Note, "bye");
  const [exitCode] = (await closed) as [number | null];
  return { reply, printed, exitCode };
}

const expected = { reply: 42, printed: "ready\nbye\n", exitCode: 0 };

test("a WebSocket client works", async () => {
  const { plexus, ganglion } = await serve();
  expect(await talkTo(plexus, ganglion.url)).toEqual(expected);
});

test("a WebSocket server works", async () => {
  const url = `ws://127.0.0.1:${await freePort()}`;
  const plexus = quietPlexus({ ganglia: [new WebSocketGanglion({ url, retryMaxMs: 100 })] });
  expect(await talkTo(plexus, `${url}?bind`)).toEqual(expected);
});

function meshUrl(hasKey: boolean): string {
  const key = built.file("../mesh.key");
  writeFileSync(key, randomBytes(32).toString("hex"), { mode: 0o600 });
  const query = `interface=127.0.0.1&port=0${hasKey ? `&key=${encodeURIComponent(key)}` : ""}`;
  return `mesh://${randomUUID().slice(0, 23)}?${query}`;
}

async function talkOverMesh(url: string) {
  return await talkTo(quietPlexus({ ganglia: [await openGanglion(url)] }), url);
}

test("a member of a mesh works", async () => {
  expect(await talkOverMesh(meshUrl(false))).toEqual(expected);
});

test("a mesh with a key works in Node, and is refused in other runtimes", async () => {
  const url = meshUrl(true);
  if (runtime === process.execPath) return expect(await talkOverMesh(url)).toEqual(expected);
  const peer = spawnSync(runtime, [...runtimeOptions, built.file("../peer.js"), url, "a"]);
  expect(String(peer.stderr)).toMatch(/a mesh with a key needs Node, because (Bun|Deno)/);
});

test("a WebSocket client in Node uses the global class if its bundle lacks ws", async ({
  skip,
}) => {
  if (runtime !== process.execPath) skip("only Node uses ws for clients");
  // Outside the repository, where no package is found.
  const folder = mkdtempSync(join(tmpdir(), "plexo-without-ws-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  cpSync(built.file(".."), folder, { recursive: true });
  const { plexus, ganglion } = await serve();
  const peer = join(folder, "peer.js");
  const needsFlag = !("WebSocket" in globalThis);
  const flags = needsFlag ? ["--experimental-websocket", "--no-warnings"] : [];
  expect(await talkTo(plexus, ganglion.url, [...flags, peer])).toEqual(expected);
  const without = spawnSync(runtime, ["--no-experimental-websocket", peer, ganglion.url, "a"]);
  expect(String(without.stderr)).toMatch(/npm install.* "?ws/);
});
