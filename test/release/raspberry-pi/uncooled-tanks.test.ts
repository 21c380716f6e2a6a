/** Tank A has no set-point, and tank B's probe sends `nan`. Then the brewer moves a probe from the room into tank B. */
import { readFileSync } from "node:fs";
import { readXlsx } from "hucre/xlsx";
import { expect, test } from "vitest";
import { download, expectText, expectTexts } from "../../services/browsers/console/page-steps.ts";
import { useBrowser } from "../../services/browsers/harness.ts";
import { Brewery } from "./brewery.ts";
import { Cellar } from "./cellar.ts";
import { cardOf, expectCards, sendSetPoints } from "./overview.ts";

const browser = useBrowser("chromium");
const titles = ["Tank A", "Tank B", "Tank C", "cellar", "float", "fridge", "lager"];
const [brokenProbe, spareProbe] = [
  "sensor/cellar/beer",
  "tasmota/fridge/DS18B20-000005937C90/Temperature",
];

test("cards and alarms name the tanks that are not cooled, and a tank's history outlasts its probe", {
  timeout: 600_000,
}, async (context) => {
  const brewery = await Brewery.install(context);
  const cellar = new Cellar(brewery);
  await cellar.change({ B: { celsius: 19.3 } });
  await brewery.startBroker();
  brewery.startUnit("plexo.service");
  const thermostat = brewery.startUnit("thermostat.service");
  const tab = await brewery.openConsole(browser);
  await sendSetPoints(tab, { B: 18, C: 14 });
  await cellar.expectChiller("B", "on");
  await expectText(tab, cardOf("Tank B"), /19\.3 °C.*1\.048.*18 °C Change/);
  await expectText(tab, cardOf("fridge"), /22\.5 °C/);

  const [alertOfA, alertOfB, alertOfC] = ["A", "B", "C"].map((tank) =>
    cellar.watchAlert("TankUncontrolled", tank),
  );
  await brewery.startAlerting();
  await expect.poll(alertOfA).toContain("firing");
  expect(alertOfB()).toEqual([]);
  await cellar.change({ B: { hasProbe: false } });
  await cellar.expectChiller("B", "off");
  await expectText(tab, cardOf("Tank A"), "not cooled: no set-point");
  await expectText(tab, cardOf("Tank B"), `plausible reading in °C from ${brokenProbe}`);
  await expectCards(tab, "uncooled", titles, ["Tank A", "Tank B"]);
  await expect.poll(alertOfB).toContain("firing");
  expect(alertOfC()).toEqual([]);

  await cellar.change({ B: { celsius: 19.7, hasSpareProbe: true } });
  await expectText(tab, cardOf("fridge"), /19\.7 °C/);
  const { pi } = brewery.projects;
  const program = readFileSync(pi.path("thermostat.mjs"), "utf8");
  await pi.write("thermostat.mjs", program.replace(brokenProbe, spareProbe));
  await thermostat.stop("SIGTERM");
  brewery.startUnit("thermostat.service");
  await cellar.expectChiller("B", "on");
  await expect.poll(() => alertOfB().at(-1)).toBe("resolved");
  expect(alertOfA().at(-1)).toBe("firing");

  await tab.locator('[aria-label="Plot Tank B Temperature"]').click();
  await expectTexts(tab, ".plot-label", ["Tank B Temperature 19.7"]);
  await expectCards(tab, "new-probe", titles, ["Tank A"]);
  const { sheets } = await readXlsx(readFileSync(await download(tab, "#save-readings", /\.xlsx$/)));
  const temperatures = sheets[0].rows.flat().filter((cell) => typeof cell === "number");
  expect([...new Set(temperatures)]).toEqual([19.3, 19.7]);
});
