import { Buffer } from "node:buffer";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { TransportError } from "plexo";
import { PairGanglion } from "plexo/pair";
import { rolldown } from "rolldown";
import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { BuiltCommand, RunningCommand } from "../../support/cli/command.ts";
import { withoutWaitingHints } from "../../support/cli/shell.ts";
import { freePort } from "../../support/free-port.ts";
import { needs } from "../../support/platform.ts";
import { SocketFolder } from "../../support/socket-folder.ts";

let command: BuiltCommand;
const open: PairGanglion[] = [];

beforeAll(() => {
  command = new BuiltCommand();
});

afterEach(async () => {
  await Promise.all(open.splice(0).map((ganglion) => ganglion.close()));
});

afterAll(() => command.remove());

async function makePeer(): Promise<{ peer: PairGanglion; url: string }> {
  const peer = new PairGanglion({
    bind: { host: "127.0.0.1", port: 0 },
    queue: { limit: 10 },
    sendHighWaterBytes: 1024,
  });
  open.push(peer);
  peer.on("incident", () => {});
  await peer.opened;
  return { peer, url: `pair://127.0.0.1:${peer.address.port}` };
}

const topic = "dev.plexo.test.N.json";

/** What commands said, except that they were waiting. */
function saidBy(...commands: RunningCommand[]): string[] {
  const said = withoutWaitingHints(commands.map(({ stderr }) => String(stderr)).join(""));
  return said.split("\n").slice(0, -1);
}

describe("the command plexo, as processes,", () => {
  test("sends what another prints, started before it or after", async () => {
    const url = `pair://127.0.0.1:${await freePort()}`;
    const before = command.start(["send", topic, "--via", url, "--wait", "1m"]);
    before.child.stdin.end('{"n":1}\n');
    await before.stderr.hasLines(1);
    expect(String(before.stderr)).toMatch(/ECONNREFUSED/);

    const echo = command.start(["echo", topic, "--via", `${url}?bind`, "--count", "3"]);
    await echo.stdout.hasLines(1);
    expect(await before.exitCode).toBe(0);

    const after = command.start(["send", topic, "--via", url]);
    after.child.stdin.end('{"n":2}\n{"n":3}');
    expect(await after.exitCode).toBe(0);
    expect(await echo.exitCode).toBe(0);
    const values = echo.stdout.lines.map((line) => (JSON.parse(line) as { value: unknown }).value);
    expect(values).toEqual([{ n: 1 }, { n: 2 }, { n: 3 }]);
    expect(saidBy(echo)).toEqual([]);
  });

  test("prints a schema and ends, though the module has something open", async () => {
    const folder = mkdtempSync(join(tmpdir(), "plexo-"));
    const path = join(folder, "neurons.mjs");
    writeFileSync(
      path,
      `setInterval(() => {}, 1000);
      export const Note = { name: "a.Note.json", codec: { name: "json", encode() {} } };`,
    );
    try {
      const schema = command.start(["schema", path]);
      expect(await schema.exitCode).toBe(0);
      expect(String(schema.stdout)).toContain("a.Note.json");
    } finally {
      rmSync(folder, { recursive: true });
    }
  });

  test("lets its event loop drain, because process.exit() can abort Node on Windows", async () => {
    const probe = `Object.defineProperty(process, "platform", { value: "win32" });
      process.once("beforeExit", () => console.log("drained"));`;
    const wrong = command.start(["--no-such-option"], {
      import: `data:text/javascript,${encodeURIComponent(probe)}`,
      // Without it, Node would put its compile cache into the working directory.
      env: { TEMP: tmpdir() },
    });
    expect(await wrong.exitCode).toBe(2);
    expect(wrong.stdout.lines).toEqual(["drained"]);
  });

  test("runs from a bundle in CommonJS, where import.meta has no url", async () => {
    const folder = mkdtempSync(join(tmpdir(), "plexo-"));
    try {
      const file = join(folder, "plexo.cjs");
      const bundle = await rolldown({
        input: command.main,
        platform: "node",
        // Optional packages and WebAssembly stay outside. Required packages are bundled.
        external: /^@(?!mcap\/|foxglove\/crc)|^node:/,
        transform: { define: { "import.meta.url": "undefined" } },
      });
      await bundle.write({ file, format: "cjs", codeSplitting: false });
      await bundle.close();
      const args = [file, "echo", topic, "--for", "1ms", "--via", "pair://127.0.0.1:0?bind"];
      const { exitCode, stderr } = new RunningCommand(args, {});
      expect(await exitCode).toBe(0);
      expect(String(stderr)).toBe("");
    } finally {
      rmSync(folder, { recursive: true });
    }
  });

  test("connects over pub/sub, whichever end starts first", { tags: "long" }, async () => {
    const publisher = `127.0.0.1:${await freePort()}`;
    const sendArgs = ["send", topic, "--via", `pubsub://${publisher}`, "--wait", "1m"];
    const echoArgs = ["echo", topic, "--via", `pubsub://127.0.0.1:0?peers=${publisher}`, "-n1"];
    const valueOf = (line = ""): unknown => (JSON.parse(line) as { value: unknown }).value;

    const echo = command.start(echoArgs);
    await echo.stderr.hasLines(1);
    expect(String(echo.stderr)).toMatch(/ECONNREFUSED/);
    const send = command.start(sendArgs);
    send.child.stdin.end('{"n":1}');
    expect([await send.exitCode, await echo.exitCode]).toEqual([0, 0]);
    expect(echo.stdout.lines.map(valueOf)).toEqual([{ n: 1 }]);

    const earlySend = command.start(sendArgs);
    earlySend.child.stdin.end('{"n":2}');
    const lateEcho = command.start(echoArgs);
    expect([await earlySend.exitCode, await lateEcho.exitCode]).toEqual([0, 0]);
    expect(lateEcho.stdout.lines.map(valueOf)).toEqual([{ n: 2 }]);
    expect(saidBy(send, earlySend)).toEqual([]);
  });

  test("connects at a path, also after a process was killed that listened there", async () => {
    needs("Unix-domain sockets");
    const folder = new SocketFolder();
    const url = `pair+ipc://${folder.path}/x.sock`;
    const echoArgs = ["echo", topic, "--via", `${url}?bind`];
    const sendLine = async (line: string): Promise<void> => {
      // Quiet, because it cannot connect at first.
      const send = command.start(["send", topic, "--via", url, "--quiet", "--wait", "1m"]);
      send.child.stdin.end(line);
      expect(await send.exitCode).toBe(0);
    };
    try {
      const killed = command.start(echoArgs);
      await sendLine("1");
      const surplus = command.start(echoArgs);
      expect(await surplus.exitCode).toBe(1);
      expect(String(surplus.stderr)).toBe(
        `plexo: cannot listen at ${folder.path}/x.sock: in use by a listening process\n`,
      );
      killed.child.kill("SIGKILL");
      expect(await killed.exitCode).toBe(undefined);
      expect(folder.names).toEqual(["x.sock"]);

      const next = command.start([...echoArgs, "--count", "1"]);
      await sendLine("2");
      expect(await next.exitCode).toBe(0);
      expect(
        next.stdout.lines.map((line) => (JSON.parse(line) as { value: unknown }).value),
      ).toEqual([2]);
      expect(folder.names).toEqual([]);
    } finally {
      folder.remove();
    }
  });

  test("ends with 0 when nobody reads its output any more", async () => {
    const { peer, url } = await makePeer();
    const echo = command.start(["echo", "dev.>", "--via", url]);
    await peer.ready(topic, { receivers: 1, watchers: true });
    await peer.transmitRaw(topic, Buffer.from("1"));
    await echo.stdout.hasLines(1);
    echo.child.stdout.destroy();
    await peer.transmitRaw(topic, Buffer.from("2"));
    expect(await echo.exitCode).toBe(0);
    expect(saidBy(echo)).toEqual([]);
  });

  test("slows down the sender when its output is read slowly, and loses nothing", async () => {
    needs("POSIX signals");
    const { peer, url } = await makePeer();
    const echo = command.start(["echo", "dev.>", "--via", url]);
    await peer.ready(topic, { receivers: 1, watchers: true });
    echo.child.stdout.pause();
    const payload = Buffer.from(JSON.stringify("x".repeat(64 * 1024)));
    let sent = 0;
    const sendAll = async (): Promise<void> => {
      for (;;) {
        await peer.transmitRaw(topic, payload, { timeoutMs: 500 });
        sent += 1;
      }
    };
    await expect(sendAll()).rejects.toThrow(TransportError);
    echo.child.stdout.resume();
    await echo.stdout.hasLines(sent);
    expect(echo.stdout.lines).toHaveLength(sent);
    echo.child.kill("SIGINT");
    expect(await echo.exitCode).toBe(0);
  });

  test("ends cleanly on a signal: echo with 0, send with 128 and its number", async () => {
    needs("POSIX signals");
    for (const [signal, code] of [
      ["SIGINT", 130],
      ["SIGTERM", 143],
      ["SIGHUP", 129],
    ] as const) {
      const [listening, sending] = [await makePeer(), await makePeer()];
      const echo = command.start(["echo", "dev.>", "--via", listening.url]);
      const send = command.start(["send", topic, "--via", sending.url, "--wait", "1m"]);
      await listening.peer.ready(topic, { receivers: 1, watchers: true });
      await sending.peer.ready(topic, { receivers: 1, watchers: true });
      echo.child.kill(signal);
      send.child.kill(signal);
      expect([await echo.exitCode, await send.exitCode]).toEqual([0, code]);
      expect(saidBy(echo, send)).toEqual([]);
    }
  });

  test("ends at a bad line, though its input goes on", async () => {
    const { url } = await makePeer();
    const send = command.start(["send", topic, "--via", url]);
    send.child.stdin.write("1\n2,\n");
    expect(await send.exitCode).toBe(1);
    expect(String(send.stderr)).toMatch(/^plexo: line 2: not JSON: .*\n$/);
  });

  test("ends without reading its input if it cannot start", async () => {
    const { url } = await makePeer();
    const send = command.start(["send", topic, "--via", `${url}?bind`]);
    expect(await send.exitCode).toBe(1);
    expect(String(send.stderr)).toMatch(/^plexo: .*EADDRINUSE.*\n$/);
  });

  test("ends with 1 when its output has no room", async () => {
    needs("Linux");
    const { peer, url } = await makePeer();
    const echo = command.start(["echo", "dev.>", "--via", url], { stdout: "/dev/full" });
    await peer.ready(topic, { receivers: 1, watchers: true });
    await peer.transmitRaw(topic, Buffer.from("1"));
    expect(await echo.exitCode).toBe(1);
    expect(String(echo.stderr)).toMatch(/^plexo: standard output cannot be written: ENOSPC.*\n$/);
  });

  test("ends with 1 when the last line has no room", async () => {
    needs("Linux");
    const { peer, url } = await makePeer();
    const args = ["echo", "dev.>", "--via", url, "--count", "1"];
    const echo = command.start(args, { stdout: "/dev/full" });
    await peer.ready(topic, { receivers: 1, watchers: true });
    await peer.transmitRaw(topic, Buffer.from("1"));
    expect(await echo.exitCode).toBe(1);
    expect(String(echo.stderr)).toMatch(/^plexo: standard output cannot be written: ENOSPC.*\n$/);
  });

  test("needs no room if it has no output", async () => {
    needs("Linux");
    const { url } = await makePeer();
    const args = ["echo", "dev.>", "--via", url, "--for", "1ms"];
    expect(await command.start(args, { stdout: "/dev/full" }).exitCode).toBe(0);
  });

  test("ends with 1 when its help has no room", async () => {
    needs("Linux");
    for (const args of [["--help"], ["help", "echo"], ["--version"]]) {
      const help = command.start(args, { stdout: "/dev/full" });
      expect(await help.exitCode).toBe(1);
      expect(String(help.stderr)).toMatch(/^plexo: standard output cannot be written: ENOSPC.*\n$/);
    }
  });

  test("prints bytes, and what to install, if the library of a codec is missing", async () => {
    // Nothing finds the package.
    const bare = `data:text/javascript,${encodeURIComponent(`
      import module from "node:module";
      const resolve = module._resolveFilename;
      module._resolveFilename = (name, ...rest) => resolve(name.replace("msgpackr", "nobody"), ...rest);
    `)}`;
    const { peer, url } = await makePeer();
    const echo = command.start(["echo", "dev.>", "--via", url, "-n", "2"], { import: bare });
    const packed = "dev.plexo.test.N.msgpack";
    await peer.ready(packed, { receivers: 1, watchers: true });
    for (const byte of [1, 2]) await peer.transmitRaw(packed, Uint8Array.of(byte));
    expect(await echo.exitCode).toBe(0);
    expect(echo.stdout.lines.map((line) => (JSON.parse(line) as { hex: string }).hex)).toEqual([
      "01",
      "02",
    ]);
    expect(saidBy(echo)).toEqual([
      expect.stringMatching(/N\.msgpack is printed as bytes: .* npm install msgpackr@2 /),
    ]);
  });

  test("shows no stack trace for a bug, unless PLEXO_DEBUG is set", async () => {
    // Throws an uncaught error as soon as the command listens for such errors.
    const bug =
      "data:text/javascript,const timer = setInterval(() => {" +
      "if (process.listenerCount('uncaughtException') > 0) throw new Error('boom') }, 5)";
    const args = ["echo", "dev.>", "--via", "pair://127.0.0.1:0?bind"];
    const echo = command.start(args, { import: bug });
    expect(await echo.exitCode).toBe(1);
    expect(String(echo.stderr)).toMatch(/^plexo: a bug in plexo: Error: boom; PLEXO_DEBUG=1 .*\n$/);

    const debugged = command.start(args, { import: bug, env: { PLEXO_DEBUG: "1" } });
    expect(await debugged.exitCode).toBe(1);
    expect(String(debugged.stderr)).toMatch(/\nError: boom\n {4}at /);
  });
});
