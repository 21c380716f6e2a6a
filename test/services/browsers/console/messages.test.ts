import { execFile } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { promisify } from "node:util";
import { bytesCodec, Neuron, Question } from "plexo";
import { jsonCodec } from "plexo/json";
import { transformSync } from "rolldown/utils";
import { expect, onTestFinished, test } from "vitest";
import * as z from "zod";
import { useBrowser } from "../harness.ts";
import { brewery, copiedBy, expectText, inspect, markup, openView, textsOf } from "./panels.ts";

const browser = useBrowser("chromium");
const reading = z.object({
  tank: z.enum(["A", "B"]),
  celsius: z.number().min(-2).max(30).meta({ unit: "°C", description: markup }),
  probe: z.object({ depth: z.number() }).optional(),
});
const Temperature = new Neuron("Temperature", brewery, jsonCodec(reading), {
  keep: ({ tank }) => tank,
});

test("messages show what differs from the previous one of their key, up to the paused moment", async () => {
  const { tab, program } = await openView(browser, { topic: Temperature.name, tab: "messages" });
  const cellar = await program("cellar");
  await cellar.transmit(Temperature, { tank: "A", celsius: 11.4, probe: { depth: 2 } });
  await expectText(tab, "#tab-panel").toContain("11.4");
  await cellar.transmit(Temperature, { tank: "B", celsius: 19 });
  await expectText(tab, ".message .payload").toContain("19");
  await cellar.transmit(Temperature, { tank: "A", celsius: 11.6 });
  await expectText(tab, ".message").toContain("11.6");

  expect(await textsOf(tab, ".message:first-child :is(del, ins)")).toEqual(["11.4", "11.6"]);
  await expectText(tab, ".message").toMatch(/cellar.*Removed: probe\.depth/s);
  await inspect(tab, "messages");
  expect(await copiedBy(tab, ".message .link")).toBe('{"tank":"A","celsius":11.6}');

  await cellar.transmit(Temperature, { tank: "A", celsius: 12.7 });
  await tab.focus("#tab-messages");
  await expectText(tab, ".message").toContain("12.7");
  await tab.click("button::-p-text(Pause)");
  await expectText(tab, ".messages-summary").toContain("until");
  await cellar.transmit(Temperature, { tank: "A", celsius: 13.8 });
  // Two responses later, a live list would have the message.
  const polls = () => tab.evaluate("performance.getEntriesByType('resource').at(-1).startTime");
  await tab.evaluate("performance.setResourceTimingBufferSize(1e5)");
  const before = Number(await polls());
  await expect.poll(polls).toBeGreaterThan(before + 700);
  // A time such as 15:32:13.863 has the same digits.
  await expectText(tab, "#tab-panel").not.toMatch(/(?<!:)13\.8/);

  await tab.click("#tab-schema");
  await expectText(tab, ".fields").toContain("probe.depth");
  expect(await textsOf(tab, ".fields tbody tr:nth-child(2) > *")).toEqual([
    "celsius",
    "number−2 to 30",
    "°C",
    markup,
  ]);
  expect(JSON.parse(await copiedBy(tab, "#tab-panel .link"))).toMatchObject({ type: "object" });
  await inspect(tab, "schema");
});

test("long integers, markup, undecodable and huge payloads are shown as they are", async () => {
  const Raw = new Neuron("Raw", brewery, { ...bytesCodec, name: "json" });
  const { tab, program } = await openView(browser, { topic: Raw.name, tab: "messages" });
  const sender = await program("sender");
  await sender.ready(Raw, { watchers: true, receivers: 1 });
  const send = (text: string) => sender.transmit(Raw, new TextEncoder().encode(text));

  await send(`{"id":18446744073709551615,"text":"${markup}"}`);
  await expectText(tab, ".message").toContain(`{"id": 18446744073709551615, "text": "${markup}"}`);
  expect(await tab.$("img")).toBeNull();
  await sender.transmit(Raw, Uint8Array.of(0x7b, 0xff, 0x00));
  await expectText(tab, ".message").toContain("7b ff 00");
  await send(JSON.stringify("x".repeat(300_000)));
  await expectText(tab, ".message").toContain("300.0 kB is too large to show");

  // Not a click: the notice about the huge payload may still move the tabs.
  await tab.focus("#tab-schema");
  await tab.keyboard.press("Enter");
  await expectText(tab, "#tab-panel").toContain("No schema");
});

test("the copied code sends to and asks real programs", async () => {
  const Level = new Neuron("Level", brewery, jsonCodec(z.object({ bottles: z.number() })));
  const Stock = new Neuron("Stock", brewery, jsonCodec(z.object({ tank: z.enum(["C"]) })));
  const { tab, program } = await openView(browser, { topic: Stock.name, tab: "code" });
  const office = await program("office");
  office.answer(new Question(Stock, Level), ({ tank }) => ({ bottles: tank === "C" ? 1320 : 0 }));
  const levels: unknown[] = [];
  office.react(Level, (level) => void levels.push(level));

  mkdirSync(".cache", { recursive: true });
  const folder = mkdtempSync(".cache/console-code-");
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const run = async (title: string): Promise<string> => {
    for (const [file, label] of [
      ["main.js", title],
      ["types.js", "types.ts"],
    ]) {
      const source = await copiedBy(tab, `#tab-panel [aria-label="${label}"] button`);
      writeFileSync(`${folder}/${file}`, transformSync("copied.ts", source).code);
    }
    expect(readFileSync(`${folder}/main.js`, "utf8")).toContain("interface=127.0.0.1");
    const options = { timeout: 60_000 };
    return (await promisify(execFile)(process.execPath, [`${folder}/main.js`], options)).stdout;
  };
  expect(await run("Ask")).toContain("bottles: 1320");
  await inspect(tab, "code");

  await tab.click("#map ::-p-text(Everything)");
  await tab.locator("#map button::-p-text(Level)").click();
  await tab.waitForSelector('#tab-panel [aria-label="Subscribe"]');
  levels.length = 0;
  await run("Send");
  await expect.poll(() => levels).toEqual([{ bottles: expect.any(Number) }]);
});
