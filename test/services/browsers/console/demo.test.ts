import { spawn } from "node:child_process";
import { once } from "node:events";
import { expect, onTestFinished, test } from "vitest";
import { Alert, Temperature } from "../../../../demo/console/types.ts";
import { openNetwork } from "../../../support/console/network.ts";
import { endWithUs } from "../../../support/end-with-us.ts";
import { needs } from "../../../support/platform.ts";
import { useBrowser } from "../harness.ts";
import { expectText, press } from "./panels.ts";

const browser = useBrowser("chromium");

test("the demo shows tanks, a set-point, a request, a dead sensor and a misspelt subscriber", {
  timeout: 180_000,
}, async () => {
  needs("POSIX signals");
  const network = await openNetwork();
  const { via } = network;
  const observer = await network.program("observer");
  const temperatures = observer.state(Temperature);
  const alerts: string[] = [];
  observer.react(Alert, ({ text }) => void alerts.push(text));

  const options = ["--console", "--no-open", "--port", "0", "--via", via, "--kill-after", "9999"];
  const demo = spawn(process.execPath, ["build/demo/main.js", ...options], { detached: true });
  endWithUs(demo);
  const exit = once(demo, "exit");
  onTestFinished(() => demo.kill() && exit);
  let output = "";
  demo.stdout.on("data", (text) => (output += text));
  const patiently = { timeout: 60_000 };
  await expect.poll(() => output, patiently).toMatch(/^http:.*\n/m);
  const tab = await browser.open(/^http:.*/m.exec(output)?.[0] ?? "");
  await tab.setViewport({ width: 1440, height: 900 });

  await expectText(tab, "#type h1").toBe("Temperature");
  await expectText(tab, "#tab-panel").toMatch(/A.*°C.*B.*°C.*C.*°C.*D.*°C/s);
  await expectText(tab, "#why").toContain("panel listens to another name");
  await expectText(tab, "#map ul").toMatch(/shed \([\d.]+\/s\)/);

  await tab.waitForSelector('#send option[value="dev.brewery.office.Stock.json"]');
  await tab.select("#send select", "dev.brewery.office.Stock.json");
  await expectText(tab, "#send").toContain("Goes to office");
  await press(tab, "#send .go");
  await expectText(tab, "#send .outcome").toContain('{"bottles": 1320}');

  await tab.select("#send select", "dev.brewery.cellar.Setpoint.json");
  await expectText(tab, "#send").toMatch(/ramp.*Goes to cooling/s);
  await press(tab, '#send [aria-label="tank"] button:nth-child(3)');
  await tab.locator('#send [name="/celsius"]').fill("30");
  await press(tab, "#send .go");
  await expectText(tab, "#send .outcome").toContain('{"from": 15, "to": 30}');
  // Only now: a busy machine may start the console later than any fixed time, and a request has 10 s, which
  // the network should not spend on waiting for the killed sensor.
  demo.kill("SIGUSR2");
  await expect.poll(() => temperatures.get("C")?.celsius, patiently).toBeGreaterThan(19.5);
  await expect.poll(() => alerts, patiently).toContain("Tank C above 19.5 °C");

  await expectText(tab, "#why").toContain("shed is silent since");
  await expectText(tab, "#map .program.silent").toContain("shed");
  await expectText(tab, "#tab-panel").toMatch(/stale/i);

  // Like a terminal's Ctrl-C, this reaches the whole process group.
  await tab.close();
  process.kill(-Number(demo.pid), "SIGINT");
  expect(await exit).toEqual([0, null]);
  expect(() => process.kill(-Number(demo.pid), 0)).toThrow("ESRCH");
});
