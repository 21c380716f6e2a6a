import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { promisify } from "node:util";
import { AnswerError, Neuron, Question } from "plexo";
import { jsonCodec } from "plexo/json";
import { Reading, SetNumber } from "plexo/mqtt";
import type { Page } from "puppeteer-core";
import { expect, test } from "vitest";
import * as z from "zod";
import { openNetwork } from "../../../support/console/network.ts";
import { newFolder } from "../../../support/console/recordings.ts";
import { startConsole } from "../../../support/console/running-console.ts";
import { startServe } from "../../../support/console/running-serve.ts";
import { freePort } from "../../../support/free-port.ts";
import { needs } from "../../../support/platform.ts";
import { useBrowser } from "../harness.ts";
import { brewery, copiedBy, expectText, fill, inspect, openView, press } from "./panels.ts";

const browser = useBrowser("chromium");
const setpoint = z.object({
  tank: z.enum(["A", "B"]),
  celsius: z.number().min(-2).max(30).meta({ unit: "°C" }),
  ramp: z.object({ minutes: z.int() }).optional(),
  // The announced pattern lacks the flag.
  note: z.string().regex(/^IT/i).optional(),
});
const Setpoint = new Neuron("Setpoint", brewery, jsonCodec(setpoint));

async function pressControlEnter(tab: Page): Promise<void> {
  await tab.keyboard.down("Control");
  await tab.keyboard.press("Enter");
  await tab.keyboard.up("Control");
}

const valueOf = (tab: Page, selector: string) => tab.$eval(selector, (input) => input.value);
const celsius = '#send [name="/celsius"]';

test("the form validates, sends once, and can be edited again, as JSON, and as a command", async () => {
  needs("a POSIX shell");
  const { tab, program, via } = await openView(browser, { topic: Setpoint.name });
  const received: unknown[] = [];
  const cooling = await program("cooling");
  cooling.react(Setpoint, (value) => void received.push(value));
  await expectText(tab, "#send").toMatch(/−2 to 30\s+°C.*Goes to cooling\./s);

  await press(tab, '#send [aria-label="tank"] button:nth-child(2)');
  await fill(tab, celsius, "31");
  await fill(tab, '#send [name="/ramp/minutes"]', "1.5");
  await pressControlEnter(tab);
  await expectText(tab, "#send").toMatch(/Must be at most 30\..*Must be of type integer\./s);
  await expect.poll(() => tab.evaluate("document.activeElement.name")).toBe("/celsius");
  await inspect(tab, "form-problems");

  // Another program changes the type's example and receivers in the middle of a number.
  await fill(tab, celsius, "1");
  const other = await program("logs");
  other.react(Setpoint, () => {});
  await other.ready(Setpoint, { receivers: 1 });
  await other.transmit(Setpoint, { tank: "A", celsius: 5 });
  await expectText(tab, "#send").toContain("Goes to cooling and logs.");
  await expect.poll(() => received).toEqual([{ tank: "A", celsius: 5 }]);
  await tab.keyboard.type("8.5");
  expect(await valueOf(tab, celsius)).toBe("18.5");

  const note = `it's "$HOME" \`id\` \\ !`;
  await fill(tab, '#send [name="/ramp/minutes"]', "45");
  await fill(tab, '#send [name="/note"]', note);
  await tab.click("#send .go", { count: 2, delay: 50 });
  await expectText(tab, "#send .recent").toMatch(/Setpoint B, 18\.5, 45.*Sent/s);
  const first = { tank: "B", celsius: 18.5, ramp: { minutes: 45 }, note };

  await press(tab, "#send .editor-mode button:nth-child(2)");
  await fill(tab, "#send textarea", '{"tank":"A"}');
  await pressControlEnter(tab);
  await expectText(tab, "#send").toContain("celsius: Required.");
  await fill(tab, "#send textarea", '{"tank":"A","celsius":-2}');
  await pressControlEnter(tab);
  const second = { tank: "A", celsius: -2 };
  await expect.poll(() => received.slice(1)).toEqual([first, second]);

  await press(tab, "#send .recent-entry:nth-child(2) button");
  await tab.waitForSelector(celsius);
  const command = await copiedBy(tab, "#send .send-actions .push");
  const local = command.replace(/^npx plexo /, '"$0" dist/cli/main.js ');
  expect(local).toContain(`--via '${via}'`);
  await promisify(execFile)("sh", ["-c", local, process.execPath], { timeout: 60_000 });
  await expect.poll(() => received.slice(1)).toEqual([first, second, first]);
});

test("a request shows its reply or the reason for none, and a kept value keeps its key", async () => {
  const Stock = new Neuron("Stock", brewery, jsonCodec(z.object({ tank: z.string() })));
  const Level = new Neuron("Level", brewery, jsonCodec(z.object({ bottles: z.number() })));
  const Target = new Neuron("Target", brewery, jsonCodec(setpoint), { keep: ({ tank }) => tank });
  const { tab, program } = await openView(browser, { topic: Stock.name });
  const office = await program("office");
  const asked: string[] = [];
  office.answer(new Question(Stock, Level), ({ tank }) => {
    asked.push(tank);
    if (tank === "A") return { bottles: 1320 };
    throw new AnswerError("no such tank");
  });
  await expectText(tab, "#send").toMatch(/Ask.*Goes to office\./s);
  await fill(tab, '#send [name="/tank"]', "A");
  await pressControlEnter(tab);
  await expectText(tab, "#send .outcome").toMatch(/\{"bottles": 1320\}\s+office replied/);
  await fill(tab, '#send [name="/tank"]', "Z");
  await press(tab, "#send .go");
  await expectText(tab, "#send .outcome").toMatch(/The handler failed: .*no such tank/);
  expect(asked).toEqual(["A", "Z"]);
  await inspect(tab, "reply");

  const targets = office.state(Target);
  await office.transmit(Target, { tank: "A", celsius: 11 });
  await tab.waitForSelector(`#send option[value="${Target.name}"]`);
  await tab.select("#send select", Target.name);
  await expectText(tab, "#send").toContain("kept only as long as this console runs");
  await expectText(tab, "#send").not.toContain("Key of the kept value");
  await press(tab, '#send [aria-label="tank"] button:nth-child(2)');
  await fill(tab, celsius, "7");
  await pressControlEnter(tab);
  await expect.poll(() => targets.entry("B")?.value).toEqual({ tank: "B", celsius: 7 });
  expect(targets.entry("A")?.value.celsius).toBe(11);
});

test("in serve, the form follows the declared type, with its key and its refinement", async () => {
  const { via } = await openNetwork();
  const types = "test/support/console/band.js";
  const server = await startServe([via, "--types", types, "--store", `${newFolder()}/store`]);
  const topic = "dev.brewery.Band.json";
  const send = (value: object) => server.call("send", { topic, json: JSON.stringify(value) });
  const value = { tank: "A", low: 10, high: 12 };
  await send(value);
  await expect(send({ ...value, low: 14 })).rejects.toThrow("low must be below high");

  const tab = await browser.open(`${server.url}&topic=${topic}&key=A`);
  await tab.setViewport({ width: 1440, height: 900 });
  await fill(tab, '#send [name="/high"]', "9");
  await fill(tab, '#send [name="/low"]', "14");
  await pressControlEnter(tab);
  await expectText(tab, "#send").toContain("Low must be below high.");
  await expectText(tab, "#send").not.toContain("Key of the kept value");
  expect(await server.json(`/state/${topic}/A`)).toMatchObject({ value });
});

test("a read-only console disables sending, and says why", async () => {
  const view = { topic: Setpoint.name };
  const { tab, program, server } = await openView(browser, view, ["--read-only"]);
  (await program("cooling")).react(Setpoint, () => {});
  const { readOnlyReason } = await server.call("status", {});
  await expectText(tab, "#send-note").toContain(readOnlyReason);
  expect(await tab.$eval("#send .go", (button) => button.disabled)).toBe(true);
  await fill(tab, celsius, "7");
  await pressControlEnter(tab);
  expect(await tab.$("#send .recent-entry")).toBeNull();
});

test("the form starts from the selected key, whose value can be withdrawn", async () => {
  const codec = jsonCodec(z.object({ tank: z.string(), celsius: z.number() }));
  const Target = new Neuron("Target", brewery, codec, { keep: ({ tank }) => `k${tank}` });
  const { tab, program } = await openView(browser, { topic: "none" });
  const office = await program("office");
  const targets = (await program("cooling")).state(Target);
  for (const [index, tank] of ["A", "B", "C"].entries()) {
    await office.transmit(Target, { tank, celsius: 52.520008 + index });
  }
  await tab.waitForSelector("[aria-label=Search]");
  // The page's delayed update of its URL is due before the event of the new one, and must not undo it.
  await tab.evaluate(`{
    const search = document.querySelector("[aria-label=Search]");
    search.value = "x";
    search.dispatchEvent(new Event("input"));
    setTimeout(() => (location.hash = "topic=${Target.name}&key=kB"), 50);
    for (const endMs = performance.now() + 150; performance.now() < endMs; );
  }`);
  const inputs = `Array.from(document.querySelectorAll("#send input"), ({ value }) => value)`;
  await tab.waitForSelector('.card [title="53.520008"]');
  await expect.poll(() => tab.evaluate(inputs)).toEqual(["kB", "B", "53.520008"]);
  expect(await tab.$("#send .send-actions .push")).toBeNull();
  await fill(tab, celsius, "7");
  await pressControlEnter(tab);
  await expect.poll(() => targets.entry("kB")?.value.celsius).toBe(7);
  await press(tab, "#send .withdraw");
  await expectText(tab, "#send .outcome").toContain("Withdrawn");
  await expect.poll(() => targets.entry("kB")?.value.celsius).toBe(53.520008);
});

test("a form survives a pause, and a pattern that takes forever", async () => {
  // Only the announced schema has the pattern: the program runs in this process.
  const text = z.string().meta({ pattern: "^(\\w+\\s?)*$" });
  const Note = new Neuron("Note", brewery, jsonCodec(z.object({ text })));
  const { tab, program } = await openView(browser, {});
  const office = await program("office");
  office.react(Note, () => {});
  office.react(Setpoint, () => {});
  await tab.waitForSelector(`#send option[value="${Setpoint.name}"]`);
  await expectText(tab, "#type h1").toBe("Note");
  await tab.select("#send select", Setpoint.name);
  await fill(tab, celsius, "12");
  await tab.evaluate(`location.hash = "at=${Date.now()}"`);
  await expect.poll(() => tab.url()).toContain(`topic=${Note.name}`);
  expect(await valueOf(tab, celsius)).toBe("12");

  await tab.select("#send select", Note.name);
  await fill(tab, '#send [name="/text"]', "Please check the temperature of fermentation tanks!");
  await pressControlEnter(tab);
  await expectText(tab, "#send .outcome").toMatch(
    /Failed: .*patterns of the type could not be checked/,
  );
});

test("the form validates again after its first check fell into an outage", async () => {
  const { program, via } = await openNetwork();
  const tokenFile = `${newFolder()}/token`;
  const args = ["--via", via, "--token-file", tokenFile];
  const defaults = ["--port", String(await freePort()), "--no-open"];
  const server = await startConsole(args, { defaults });
  (await program("cooling")).react(Setpoint, () => {});
  const url = `${server.origin}/#token=${readFileSync(tokenFile, "utf8").trim()}`;
  const tab = await browser.open(url, { expectedErrors: /net::ERR_/ });
  await tab.setViewport({ width: 1440, height: 900 });
  await tab.waitForSelector(celsius);
  await server.stop();
  await fill(tab, celsius, "31");
  await pressControlEnter(tab);
  await expectText(tab, "#send .outcome").toContain("The connection failed");

  await startConsole(args, { defaults });
  await expectText(tab, ".notices").not.toContain("is lost");
  await fill(tab, celsius, "32");
  await pressControlEnter(tab);
  await expectText(tab, "#send").toContain("Must be at most 30.");
});

test("the form shows the unit of a nullable number, and sends null", async () => {
  const limit = z.object({ celsius: z.number().meta({ unit: "°C" }).nullable() });
  const Limit = new Neuron("Limit", brewery, jsonCodec(limit));
  const { tab, program } = await openView(browser, { topic: Limit.name });
  const received: unknown[] = [];
  (await program("cooling")).react(Limit, (value) => void received.push(value));
  await expectText(tab, "#send").toMatch(/celsius\s+°C\s+number or null.*Goes to cooling\./s);
  await fill(tab, celsius, "null");
  await pressControlEnter(tab);
  await expect.poll(() => received).toEqual([{ celsius: null }]);
});

test("a device's state leads to its command, which takes a decimal comma and Enter", async () => {
  const entity = "number/jacket";
  const { tab, program } = await openView(browser, { topic: Reading.name, key: entity });
  const adapter = await program("adapter");
  const commands: unknown[] = [];
  adapter.react(SetNumber, (command) => void commands.push(command));
  await adapter.transmit(Reading, {
    entity,
    name: "Jacket",
    platform: "number",
    command: "SetNumber",
    value: 12,
  });
  await expectText(tab, "#send").toMatch(/Only the device reports.*Change with SetNumber/s);
  await inspect(tab, "device-state");
  await press(tab, "#send .send-actions button");
  await fill(tab, '#send [name="/value"][inputmode="decimal"]', "18,5");
  await tab.keyboard.press("Enter");
  await expect.poll(() => commands).toEqual([{ entity, value: 18.5 }]);
});
