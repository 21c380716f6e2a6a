/** The thermostat of the manual gets another model, and the brewer repairs its set-point on the card. */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import {
  expectAccessible,
  expectText,
  expectTexts,
  openType,
  sizes,
} from "../../services/browsers/console/page-steps.ts";
import { fill, press } from "../../services/browsers/console/panels.ts";
import { useBrowser } from "../../services/browsers/harness.ts";
import { Installation } from "../../services/outages/installation.ts";
import { Laptop } from "./laptop.ts";
import {
  expectCoolsTo,
  expectWarmsTo,
  installThermostat,
  startThermostat,
  statesOf,
} from "./thermostat.ts";

const browser = useBrowser("chromium");
const setPoint = "dev.brewery.SetPoint.json";
const card = ".tiles .tile";

function changeSetPointModel({ folder }: Installation, fields: string): void {
  const file = join(folder, "brewery.py");
  const neuron = 'SetPoint = Neuron("SetPoint", "dev.brewery", Wanted, keep="tank", durable=True)';
  writeFileSync(
    file,
    `${readFileSync(file, "utf8")}\nclass Wanted(Reading):\n    ${fields}\n${neuron}\n`,
  );
}

test("the card names a thermostat that refuses its set-point, and repairs the value", {
  timeout: 300_000,
}, async (context) => {
  mkdirSync(".cache/outages", { recursive: true });
  const brewery = await Installation.open(context, "a mesh with a key");
  await brewery.startServe();
  const laptop = await Laptop.open(context, brewery);
  installThermostat(brewery);
  const first = await startThermostat(brewery, "A", 20);
  const post = () => laptop.request("POST", `/topics/${setPoint}`, { tank: "A", celsius: 8 });
  await expect.poll(() => post().catch(() => {})).toMatchObject({ kept: true, warnings: [] });
  await expect.poll(() => statesOf(first).at(-1)?.isCooling).toBe(true);

  await first.end("SIGTERM");
  changeSetPointModel(brewery, "batch: str");
  const second = await startThermostat(brewery, "A", 9);
  await expectWarmsTo(second, 9.5);
  expect(statesOf(second).filter(({ isCooling }) => isCooling)).toEqual([]);

  const url = `http://${laptop.address}/#token=${laptop.token}`;
  const types = await browser.open(url);
  await types.setViewport(sizes.desktop);
  await types.locator("::-p-text(Types)").click();
  await expectText(types, "body", "SetPoint");
  await openType(types, setPoint);
  await expectTexts(types, ".finding b", [
    expect.stringMatching(/^thermostat\S* refuses the stored value of SetPoint for "A"$/),
  ]);
  await types.waitForSelector('#send [name="/batch"]');
  await types.screenshot({ path: ".cache/outages/new-field-why.png" });
  await types.close();

  const tab = await browser.open(url);
  const repair = async (name: string, pointer: string, text: string): Promise<void> => {
    await press(tab, `${card} [aria-label^="Change Tank A Set point"]`);
    await fill(tab, `${card} [name="${pointer}"]`, text);
    await expectAccessible(tab);
    await tab.screenshot({ path: `.cache/outages/${name}.png` });
    await press(tab, `${card} .go`);
    await expectTexts(tab, `${card} .is-warning`, []);
  };
  await tab.setViewport(sizes.phone);
  await expectText(tab, card, /thermostat\S* refuses this value: .*batch/);
  await expectText(tab, "#problems", /^1$/);
  await Promise.all([expectCoolsTo(second, 8), repair("new-field-card", "/batch", "pale ale")]);

  // The form offers no number that was meant in another unit.
  await second.end("SIGTERM");
  changeSetPointModel(brewery, 'batch: str\n    celsius: Annotated[float, Unit("K")]');
  const third = await startThermostat(brewery, "A", 9);
  await tab.setViewport(sizes.desktop);
  await expectText(tab, card, /thermostat\S* refuses this value: .*°C.*K/);
  await press(tab, `${card} [aria-label^="Change Tank A Set point"]`);
  await tab.waitForSelector(`${card} form`);
  const values = await tab.evaluate(
    `Array.from(document.querySelectorAll("${card} form input"), ({ value }) => value)`,
  );
  expect(values).toEqual(["A", "", "pale ale"]);
  await press(tab, `${card} [aria-label^="Cancel"]`);
  await Promise.all([expectCoolsTo(third, 7), repair("new-unit-card", "/celsius", "7")]);
});
