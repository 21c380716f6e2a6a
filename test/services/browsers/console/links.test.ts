import { Namespace, Neuron } from "plexo";
import { jsonCodec } from "plexo/json";
import { expect, onTestFinished, test } from "vitest";
import * as z from "zod";
import { useBrowser } from "../harness.ts";
import { brewery, expectText, inspect, markup, openView, press, textsOf } from "./panels.ts";

const browser = useBrowser("chromium");
const codec = jsonCodec(z.object({ celsius: z.number() }));
const Temperature = new Neuron("Temperature", brewery, codec);

test("the graph and the findings show a misspelt subscriber, until it is corrected", async () => {
  const { tab, program } = await openView(browser, { topic: Temperature.name });
  const [cellar, office, panel] = await Promise.all(
    ["cellar", markup, "panel"].map((name) => program(name)),
  );
  office.react(Temperature, () => {});
  panel.react(new Neuron("Temprature", brewery, codec), () => {});
  const timer = setInterval(() => void cellar.transmit(Temperature, { celsius: 11 }), 100);
  onTestFinished(() => clearInterval(timer));

  await expectText(tab, "#map .program.broken").toMatch(/panel\s+gets nothing/);
  await expectText(tab, "#map .program.ok").toMatch(/cellar\s+[1-9]\d*\.\d\/s/);
  await expectText(tab, "#map ul").toMatch(/Temperature goes from cellar \(.*\/s\) to <img/);
  await expectText(tab, "#map ul").toContain("Temprature goes from nobody to panel (broken link).");
  await expectText(tab, '#why [data-tone="wrong"]').toMatch(
    /panel listens to another name\s+cellar sends\s+Temperature\s+panel wants\s+Temprature.*correct the spelling/s,
  );
  expect(await textsOf(tab, "#why mark")).toEqual(["e"]);
  await expectText(tab, '#why [data-tone="ok"]').toContain(`${markup} gets Temperature`);
  expect(await tab.$("img")).toBeNull();
  await inspect(tab, "links");

  await press(tab, "#map .pill.broken button");
  await expectText(tab, "#why").toMatch(/Does Temprature arrive\?.*panel listens to another name/s);

  await press(tab, "#map .pill.ok button");
  await panel.close();
  (await program("panel")).react(Temperature, () => {});
  await expectText(tab, "#why").toMatch(/and panel get it/);
  await expectText(tab, "#why").not.toContain("another name");
});

test("the whole graph groups many types by namespace, and a worker untangles it", async () => {
  const { tab, program } = await openView(browser, { scope: "all" });
  const [first, second] = [await program("first"), await program("second")];
  // In the order of the names, the arrows to "first" would cross those to "second".
  for (const [group, receiver] of Object.entries({ a: first, b: second, c: first })) {
    for (let index = 0; index < 15; index++) {
      receiver.react(new Neuron(`Type${index}`, new Namespace(`dev.${group}`), codec), () => {});
    }
  }
  await expectText(tab, "#map").toContain("Types are grouped by namespace");
  const order = () => {
    return tab.$$eval("#map .pill", (pills) => {
      pills.sort((a, b) => a.offsetTop - b.offsetTop);
      return pills.map((pill) => pill.title.at(-1)).join("");
    });
  };
  await expect.poll(order).toMatch(/^(?:b[ac]{2}|[ac]{2}b)$/);
  await inspect(tab, "grouped");
});
