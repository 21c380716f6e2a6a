/** The thermostat and the curl command of docs/python.md run as printed, apart from the server's port. */
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import process from "node:process";
import { createInterface } from "node:readline";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";
import { makeFolder, startServe } from "../../../support/console/running-serve.ts";
import { endWithUs } from "../../../support/end-with-us.ts";
import { freePort } from "../../../support/free-port.ts";
import { needs } from "../../../support/platform.ts";
import { pythonClientEnv, setUpPythonClient } from "../../../support/set-up/python-client.ts";
import { useBrowser } from "../harness.ts";
import { expectText, openType, picture, sizes } from "./page-steps.ts";
import { fill, press } from "./panels.ts";

const browser = useBrowser("chromium");

/** Each reading prints the cooler's state, and waits for a temperature. That replaces the loop's sleep. */
const hardware = `
import time, types

cooler, pump = types.SimpleNamespace(value=False), types.SimpleNamespace(value=False)
time.sleep = lambda seconds: None

def read_celsius():
    print(cooler.value, flush=True)
    return float(input())
`;

function snippetWith(text: string, port: number): string {
  const blocks = readFileSync("docs/python.md", "utf8").matchAll(/```\w+\n(.*?)```/gs);
  const snippet = Array.from(blocks, ([, code]) => code).find((code) => code.includes(text));
  if (snippet === undefined) throw new Error(`the page has no snippet with ${text}`);
  return snippet.replace(":5590", `:${port}`);
}

/** @returns A function that runs the thermostat's loop once, and returns whether the cooler is on. */
async function startThermostat(pathOf: (name: string) => string, port: number) {
  const { python } = await setUpPythonClient();
  writeFileSync(pathOf("brewery.py"), snippetWith("SetPoint = ", port));
  writeFileSync(pathOf("hardware.py"), hardware);
  const child = spawn(python, ["-c", snippetWith("from hardware", port)], {
    cwd: pathOf("."),
    env: { ...process.env, ...pythonClientEnv },
  });
  endWithUs(child);
  const closed = once(child, "close");
  onTestFinished(async () => {
    child.kill("SIGKILL");
    await closed;
  });
  let errors = "";
  child.stderr.on("data", (text) => (errors += text));
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  const isCooling = async (): Promise<boolean> => {
    const { value, done } = await lines.next();
    if (done) throw new Error(`the thermostat has ended: ${errors}`);
    return value === "True";
  };
  await isCooling();
  return (celsius: number): Promise<boolean> => {
    child.stdin.write(`${celsius}\n`);
    return isCooling();
  };
}

test("the thermostat follows the console and curl, also after a crash of a server without --types", async () => {
  needs("a POSIX shell");
  const [pathOf, port] = [makeFolder(), await freePort()];
  const inFolder = { cwd: pathOf(".") };
  const url = `mesh://thermostat-${port}?interface=127.0.0.1`;
  const args = [url, "--port", `${port}`, "--token-file", pathOf("admin.token")];
  const server = await startServe(args, inFolder);
  const coolsAt = await startThermostat(pathOf, port);
  expect(await coolsAt(20)).toBe(false);

  const tab = await browser.open(server.url);
  await tab.setViewport(sizes.desktop);
  await tab.locator("::-p-text(Types)").click();
  await expectText(tab, "body", "SetPoint");
  await openType(tab, "dev.brewery.SetPoint.json");
  await fill(tab, '#send [name="/tank"]', "A");
  await fill(tab, '#send [name="/celsius"]', "12");
  await press(tab, "#send .go");
  await expectText(tab, "#send .recent", "Sent");
  await expect.poll(() => coolsAt(20)).toBe(true);
  expect(await coolsAt(12)).toBe(false);
  await picture(tab, "thermostat-first-set-point");
  await tab.close();

  const { stdout } = await promisify(execFile)("sh", ["-c", snippetWith("curl", port)], inFolder);
  expect(JSON.parse(stdout)).toMatchObject({ kept: true, key: "A", warnings: [] });
  await expect.poll(() => coolsAt(12)).toBe(true);

  server.command.child.kill("SIGKILL");
  await server.command.exitCode;
  await expect.poll(() => coolsAt(12)).toBe(false);
  const restarted = await startServe(args, inFolder);
  await expect.poll(() => coolsAt(12)).toBe(true);
  // It cools to 8 °C, and starts again only above the dead band.
  expect(await coolsAt(8.1)).toBe(true);
  expect(await coolsAt(8)).toBe(false);
  expect(await coolsAt(8.4)).toBe(false);
  expect(await coolsAt(8.6)).toBe(true);

  const overview = await browser.open(restarted.url);
  await expectText(overview, ".tiles", /\b8(\.0)? °C Change/);
  await picture(overview, "thermostat-restarted");
});
