import { spawn } from "node:child_process";
import { once } from "node:events";
import { readdirSync } from "node:fs";
import { dirname } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { Alert, SetPoint, Temperature } from "../../../../demo/console/types.ts";
import type { Plot } from "../../../../src/server/console/api.ts";
import { temporaryPath } from "../../../integration/record/played.ts";
import { startProgram } from "../../../support/console/network.ts";
import { endWithUs } from "../../../support/end-with-us.ts";
import { needs } from "../../../support/platform.ts";
import { useBrowser } from "../harness.ts";
import { expectText, fill, press } from "./panels.ts";

const browser = useBrowser("chromium");

async function post(url: string, path: string, body: unknown): Promise<unknown> {
  const authorization = `Bearer ${url.split("token=")[1]}`;
  const response = await fetch(new URL(path, url), {
    method: "POST",
    headers: { authorization, "content-type": "application/json" },
    body: JSON.stringify(body),
  });
  return await response.json();
}

async function plottedTimes(url: string, key: string): Promise<number[]> {
  const input = { topic: Temperature.name, key, field: "celsius", bucketCount: 500 };
  const [{ output }] = (await post(url, "/api", [{ name: "plot", input }])) as [{ output: Plot }];
  return output.lines.flatMap(({ times }) => times);
}

test("the demo shows tanks, a switch, a set-point, a request, a filled gap, a dead sensor and a misspelt subscriber", {
  timeout: 300_000,
}, async () => {
  needs("POSIX signals");
  const via = `mesh://demo-${process.pid}?interface=127.0.0.1`;
  const observer = await startProgram("observer", via);
  const temperatures = observer.state(Temperature);
  let outageMs: number | undefined;
  temperatures.on("change", () => {
    if (temperatures.entry("B")?.stale?.reason === "connection-lost") outageMs ??= Date.now();
  });
  const setPoints = observer.state(SetPoint);
  const alerts: string[] = [];
  observer.react(Alert, ({ tank, isTooWarm }) => void (isTooWarm && alerts.push(tank)));

  const options = ["--console", "--no-open", "--port", "0", "--via", via, "--kill-after", "9999"];
  const folder = dirname(temporaryPath("unused"));
  const env = { ...process.env, TMPDIR: folder };
  const demo = spawn(process.execPath, ["build/demo/main.js", ...options], { detached: true, env });
  endWithUs(demo);
  const exit = once(demo, "exit");
  onTestFinished(() => demo.kill() && exit);
  let output = "";
  for (const stream of [demo.stdout, demo.stderr]) stream.on("data", (text) => (output += text));
  const patiently = { timeout: 60_000 };
  await expect.poll(() => output, patiently).toMatch(/^http:.*\n/m);
  const url = /^http:.*/m.exec(output)?.[0] ?? "";
  const tab = await browser.open(url);
  await tab.setViewport({ width: 1440, height: 900 });

  await expectText(tab, ".notices").toMatch(/stages faults.*drops out.*killed/s);
  await tab.waitForSelector("#selection");
  await press(tab, '[role="switch"][aria-checked="true"]');
  await tab.waitForSelector('[role="switch"][aria-checked="false"]');
  await press(tab, '[aria-label^="Change Tank D"]');
  await fill(tab, ".tile form input", "2");
  await press(tab, ".tile form .go");
  await expect.poll(() => setPoints.entry("D")?.value.celsius, patiently).toBe(2);
  await expect.poll(() => temperatures.entry("D")?.value.celsius, patiently).toBeLessThan(5.5);

  await press(tab, ".pages button:last-child");
  await expectText(tab, ".notices").toContain("misspells Temperature");
  await expectText(tab, "#type h1").toBe("Temperature");
  expect(await tab.$("#record")).toBeNull();
  await expectText(tab, "#tab-panel").toMatch(/A.*°C.*B.*°C.*C.*°C.*D.*°C/s);
  await expectText(tab, "#why").toContain("panel listens to another name");
  await expectText(tab, "#map ul").toMatch(/shed \([\d.]+\/s\)/);

  await tab.waitForSelector('#send option[value="dev.brewery.office.Stock.json"]');
  await tab.select("#send select", "dev.brewery.office.Stock.json");
  await expectText(tab, "#send").toContain("Goes to office");
  // The console's request has 10 s, which a busy server could spend on loading the code for its first one.
  const stock = await post(url, "/ask/dev.brewery.office.Stock.json?timeout=60s", { tank: "A" });
  expect(stock).toEqual({ bottles: 1320 });
  await press(tab, "#send .go");
  await expectText(tab, "#send .outcome").toContain('{"bottles": 1320}');

  await tab.select("#send select", "dev.brewery.cellar.Adjust.json");
  await expectText(tab, "#send").toMatch(/ramp.*Goes to cooling/s);
  await press(tab, '#send [aria-label="tank"] button:nth-child(3)');
  await fill(tab, '#send [name="/celsius"]', "30");
  await press(tab, "#send .go");
  await expectText(tab, "#send .outcome").toContain('{"from": 15, "to": 30}');
  // Only now: a busy machine may start the console later than any fixed time, and a request has 10 s, which
  // the network should not spend on waiting for the killed sensor.
  demo.kill("SIGUSR2");
  await expect.poll(() => temperatures.entry("C")?.value.celsius, patiently).toBeGreaterThan(19.5);
  await expect.poll(() => alerts, patiently).toContain("C");

  await expect.poll(() => outageMs, patiently).toBeDefined();
  // The probe is offline for 12 s, so only its history has these readings.
  const isInOutage = (timeMs: number) => Math.abs(timeMs - Number(outageMs) - 6_000) < 4_000;
  const countFetched = async () => (await plottedTimes(url, "B")).filter(isInOutage).length;
  await expect.poll(countFetched, { ...patiently, interval: 500 }).toBeGreaterThan(3);

  await expectText(tab, "#why").toContain("shed is silent since");
  await expectText(tab, "#map .program.silent").toContain("shed");
  await expectText(tab, "#tab-panel").toMatch(/stale/i);

  await press(tab, ".pages button:first-child");
  await press(tab, '[title="Remove values of Tank D"]');
  await expectText(tab, "dialog").toContain("Humidity");
  expect(await tab.$("dialog input")).toBeNull();
  await press(tab, "dialog .go");
  await tab.waitForSelector("dialog", { hidden: true });

  // Tank A has no cooling, and tank C a set-point of 30 °C.
  await expect.poll(() => alerts, { timeout: 120_000 }).toContain("A");
  await expectText(tab, ".tiles").toMatch(/Tank A.*rose above.*Tank B.*Tank C.*rose above/s);
  await press(tab, '[role="switch"][aria-checked="false"]');
  await expectText(tab, ".tiles").toMatch(/^(?:(?!rose above).)*Tank B.*Tank C.*rose above/s);
  await expectText(tab, "#problems").toMatch(/^1\sproblem$/);
  expect(output.match(/^.*(?:"shed"|silent).*$/gm)).toEqual([expect.stringContaining("Killed")]);
  const demoFolders = () => readdirSync(folder).filter((name) => name.startsWith("plexo-"));
  expect(demoFolders()).toHaveLength(1);

  // Like a terminal's Ctrl-C, this reaches the whole process group.
  await tab.close();
  process.kill(-Number(demo.pid), "SIGINT");
  expect(await exit).toEqual([0, null]);
  expect(() => process.kill(-Number(demo.pid), 0)).toThrow("ESRCH");
  expect(demoFolders()).toEqual([]);
});
