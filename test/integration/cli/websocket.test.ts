/** The command over `ws://` and `wss://`, each in its own process. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { openGanglion } from "../../../src/plexus/open-ganglion.ts";
import { makeCertificates } from "../../services/nats/certificates.ts";
import { BuiltCommand, type RunningCommand } from "../../support/cli/command.ts";
import { linesOf, type Outcome, TestShell, withoutWaitingHints } from "../../support/cli/shell.ts";
import { freePort } from "../../support/free-port.ts";
import { quietPlexus } from "../../support/wired.ts";
import { collect, Double, Level, origin, Reading, serve, until, visit } from "../websocket/site.ts";

const token = "0123456789abcdef0123456789abcdef";
let command: BuiltCommand;
let folder: string;

beforeAll(() => {
  command = new BuiltCommand();
  folder = mkdtempSync(join(tmpdir(), "plexo-tokens-"));
  writeFileSync(join(folder, "right"), token, { mode: 0o600 });
  writeFileSync(join(folder, "wrong"), token.toUpperCase(), { mode: 0o600 });
});

afterAll(() => {
  command.remove();
  rmSync(folder, { recursive: true });
});

const tokenFile = (name: string): string => `tokenFile=${encodeURIComponent(join(folder, name))}`;

function start(...args: string[]): RunningCommand {
  const running = command.start(args);
  onTestFinished(() => void running.child.kill("SIGKILL"));
  return running;
}

async function run(...args: string[]): Promise<Outcome> {
  const { exitCode, stdout, stderr } = start(...args);
  return {
    exitCode: (await exitCode) ?? -1,
    stdout: String(stdout),
    stderr: withoutWaitingHints(String(stderr)),
  };
}

/** A server with a token, and a page that keeps a value and responds to requests. */
async function startSite() {
  const server = await serve({ token });
  const page = await visit(server, { token });
  await page.plexus.answer(Double, (value) => 2 * value).ready;
  await page.plexus.transmit(Level, 7);
  const readings = await collect(page, Reading);
  return {
    page,
    readings,
    url: server.ganglion.url,
    via: `${server.ganglion.url}?${tokenFile("right")}`,
  };
}

describe("with a server and a page", () => {
  test("send reaches the page", async () => {
    const { via, readings } = await startSite();
    expect(await run("send", Reading.name, "5", "--via", via)).toMatchObject({
      exitCode: 0,
      stderr: "",
    });
    await until(() => expect(readings).toEqual([5]));
  });

  test("ask gets the page's reply", async () => {
    const { via } = await startSite();
    const outcome = await run("ask", Double.asked.name, "21", "--via", via, "--timeout", "60s");
    expect(outcome).toMatchObject({ exitCode: 0, stdout: expect.stringContaining("42") });
  });

  test("echo --kept prints the page's value, and then its new ones", async () => {
    const { via, page } = await startSite();
    const echo = start("echo", Level.name, "--kept", "--count", "2", "--via", via);
    await echo.stdout.hasLines(1);
    await page.plexus.transmit(Level, 8);
    expect(await echo.exitCode).toBe(0);
    expect(linesOf(String(echo.stdout))).toMatchObject([{ value: 7 }, { value: 8 }]);
  });

  test("hz counts the page's messages", async () => {
    const { via, page } = await startSite();
    const timer = setInterval(() => void page.plexus.transmit(Reading, 1), 20);
    onTestFinished(() => clearInterval(timer));
    const hz = start("hz", Reading.name, "--via", via);
    await hz.stdout.hasLines(1);
    expect(String(hz.stdout)).toContain(Reading.name);
  });

  test.each([
    ["ls", Level.name],
    ["nodes", '"page"'],
    ["types", "Level"],
  ])("%s connects to the server if it is given the server's own URL", async (name, shown) => {
    const { url } = await startSite();
    const outcome = await run(name, "--via", `${url}?bind&origins=${origin}&${tokenFile("right")}`);
    expect(outcome).toMatchObject({ exitCode: 0, stdout: expect.stringContaining(shown) });
  });
});

test("bridge serves pages, and joins them with a multicast group", async () => {
  const multicast = `multicast://239.255.0.0/16:${await freePort()}?interface=127.0.0.1` as const;
  const url = `ws://127.0.0.1:${await freePort()}` as const;
  start("bridge", multicast, `${url}?bind&origins=${origin}`);
  const device = quietPlexus({ ganglia: [await openGanglion(multicast)] });
  await device.answer(Double, (value) => 2 * value).ready;
  await device.transmit(Level, 7);
  const client = await openGanglion(url, { headers: { origin }, retryMaxMs: 100 });
  const page = quietPlexus({ ganglia: [client] });
  const levels = page.state(Level);
  await until(() => expect([...levels.entries()]).toMatchObject([{ value: 7 }]));
  expect(await page.ask(Double, 4, { timeoutMs: 60_000 })).toBe(8);
});

test("echo serves over TLS, and send waits for it", async () => {
  using certificates = makeCertificates();
  const { certFile, keyFile } = certificates.addressed;
  const url = `wss://127.0.0.1:${await freePort()}/live`;
  const bound = `${url}?bind&${new URLSearchParams({ cert: certFile, key: keyFile }).toString()}`;
  const via = `${url}?waitForServer&ca=${encodeURIComponent(certificates.caFile)}`;
  const echo = start("echo", Reading.name, "--count", "1", "--via", bound);
  const send = start("send", Reading.name, "5", "--wait", "60s", "--via", via);
  expect(await Promise.all([echo.exitCode, send.exitCode])).toEqual([0, 0]);
  expect(linesOf(String(echo.stdout))).toMatchObject([{ value: 5 }]);
});

describe.each([
  [["echo", Reading.name]],
  [["send", Reading.name, "1"]],
  [["ask", Double.asked.name, "1"]],
  [["hz", Reading.name]],
  [["ls"]],
  [["why", Reading.name]],
])("%j fails with one message", (args) => {
  async function expectFailure(via: string, message: string): Promise<void> {
    const { exitCode, stdout, stderr } = await new TestShell().run(...args, "--via", via);
    expect(exitCode).toBe(1);
    expect((stdout + stderr).trimEnd().split("\n")).toEqual([expect.stringContaining(message)]);
  }

  test("without a server", async () => {
    const url = `ws://127.0.0.1:${await freePort()}`;
    await expectFailure(url, `cannot connect to ${url}: nobody listens there`);
  });

  test("with a wrong token", async () => {
    const { url } = (await serve({ token })).ganglion;
    await expectFailure(`${url}?${tokenFile("wrong")}`, "refused this client: the token is wrong");
  });
});

test("echo cannot serve at the address of a running server", async () => {
  const { url } = (await serve()).ganglion;
  const outcome = await new TestShell().run("echo", Reading.name, "--via", `${url}?bind`);
  expect(outcome).toMatchObject({ exitCode: 1, stderr: expect.stringContaining("in use") });
});

test.each([
  [["ls"]],
  [["why", Reading.name]],
  [["ask", Double.asked.name, "1", "--timeout", "100ms"]],
])("%j names the permission that it lacks", async (args) => {
  const { url } = (await serve({ authorize: () => ({}) })).ganglion;
  const { stdout, stderr } = await new TestShell().run(...args, "--via", url);
  expect(stdout + stderr).toContain("seesNetwork");
});

test("echo --count confirms its last message to a sender that is busy, and still writes", async () => {
  const url = `ws://127.0.0.1:${await freePort()}`;
  const echo = start("echo", Reading.name, "--count", "1", "--via", `${url}?bind`);
  const ganglion = await openGanglion(`${url}?waitForServer`);
  const sender = quietPlexus({ ganglia: [ganglion] });
  await sender.ready(Reading, { receivers: 1, watchers: true });
  await sender.transmit(Reading, 5);
  await setImmediate();
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 300);
  // Writing to a closed socket would reset it before the acknowledgement is read.
  await sender.transmitRaw(Reading.name, new Uint8Array(200_000));
  expect(await echo.exitCode).toBe(0);
  await sender.close({ lingerMs: 0 });
  expect(ganglion.stats().dropped.unconfirmed ?? 0).toBeLessThan(2);
});
