import { Neuron } from "plexo";
import { jsonCodec } from "plexo/json";
import { Flag, SetFlag } from "plexo/mqtt";
import type { Page } from "puppeteer-core";
import { expect, test } from "vitest";
import * as z from "zod";
import { makeFolder, startServe } from "../../../support/console/running-serve.ts";
import { follow } from "../../../support/console/setting-site.ts";
import { useBrowser } from "../harness.ts";
import { expectAccessible, expectText, expectTexts, expectTrue, picture } from "./page-steps.ts";
import { fill, press } from "./panels.ts";

const browser = useBrowser("chromium");
const setPointIn = (unit: string, max: number) => {
  const schema = z.object({ tank: z.string(), target: z.number().max(max).meta({ unit }) });
  const options = { keep: "tank", durable: true } as const;
  return new Neuron("SetPoint", "dev.brewery", jsonCodec(schema), options);
};
const SetPoint = setPointIn("°C", 30);
const notices = ".outcome-notices .notice";
const changeButton = '[aria-label^="Change Tank A"]';

async function openSite() {
  const path = makeFolder();
  const tokens = ["--token-file", path("admin"), "--read-token-file", path("read")];
  const server = await startServe(["pair://127.0.0.1:0?bind", "--store", path("store"), ...tokens]);
  const { client, state } = await follow(server, "thermostat", SetPoint);
  await client.transmit(SetPoint, { tank: "A", target: 12 });
  const tab = await browser.open(server.url, { expectedErrors: /net::ERR_|504/ });
  await tab.setViewport({ width: 1280, height: 800 });
  await tab.waitForSelector(changeButton);
  return { server, client, state, tab };
}

type Site = Awaited<ReturnType<typeof openSite>>;

interface HeldCall {
  readonly continue: () => Promise<unknown>;
  readonly respond: (status: number, body: string) => Promise<unknown>;
}

/** Holds back the page's calls with these names. While `isCut`, all other requests fail. */
async function intercept(tab: Page, names = /"name":"(?:send|remove)"/) {
  const link = { isCut: false, held: [] as HeldCall[] };
  const session = await tab.createCDPSession();
  session.on("Fetch.requestPaused", ({ requestId, request }) => {
    const call: HeldCall = {
      continue: () => session.send("Fetch.continueRequest", { requestId }),
      respond: (responseCode, body) =>
        session.send("Fetch.fulfillRequest", { requestId, responseCode, body: btoa(body) }),
    };
    const body = request.postDataEntries?.map(({ bytes = "" }) => atob(bytes)).join("") ?? "";
    if (names.test(body)) return void link.held.push(call);
    const routed = link.isCut
      ? session.send("Fetch.failRequest", { requestId, errorReason: "InternetDisconnected" })
      : call.continue();
    // A request may end with its tab.
    routed.catch(() => {});
  });
  await session.send("Fetch.enable");
  return link;
}

async function change(tab: Page, text: string): Promise<void> {
  await fill(tab, ".tile form input", text);
  await press(tab, ".tile form .go");
}

async function openSendForm(tab: Page): Promise<void> {
  await tab.evaluate(`location.hash = "page=types&topic=${SetPoint.name}&key=A"`);
  await tab.waitForSelector('#send [name="/target"]');
}

/** Each runs one command, and returns the title of its notice. */
const controls = {
  async Change({ tab }: Site) {
    await press(tab, changeButton);
    await change(tab, "9.5");
    return /Change Tank A Set point to 9.5 °C/;
  },
  async "the repair form"({ server, tab }: Site) {
    await follow({ ...server, ...server.reader }, "display", setPointIn("°F", 86));
    await press(tab, '[aria-label^="Change for display"]');
    await fill(tab, '.repair [name="/target"]', "50\n");
    return /Change Tank A Set point/;
  },
  async "a switch"({ client, tab }: Site) {
    client.react(SetFlag, () => {});
    const pump = { entity: "switch/pump", name: "Pump", platform: "switch", command: "SetFlag" };
    await client.transmit(Flag, { ...pump, value: false });
    await press(tab, "[role=switch]");
    return /Switch .*Pump on/;
  },
  async Remove({ client, tab }: Site) {
    const codec = jsonCodec(z.object({ tank: z.string(), celsius: z.number() }));
    const Probe = new Neuron("Probe", "dev.brewery", codec, { keep: "tank" });
    await client.transmit(Probe, { tank: "B", celsius: 9 });
    await expectText(tab, ".tiles", "Tank B");
    await client.close();
    await press(tab, '[title="Remove values of Tank B"]');
    await press(tab, "dialog .go");
    return /Remove values of Tank B/;
  },
  async Send({ tab }: Site) {
    await openSendForm(tab);
    await fill(tab, '#send [name="/target"]', "7\n");
    return /Send SetPoint A, 7/;
  },
};

test.each(Object.keys(controls))("the outcome of %s outlasts its control", async (name) => {
  const site = await openSite();
  const { tab } = site;
  const link = await intercept(tab);
  const title = await controls[name](site);
  await expect.poll(() => link.held.length).toBe(1);
  const other = name === "Send" ? "overview" : "types";
  await tab.evaluate(`location.hash = "page=${other}"`);
  await tab.waitForSelector(other === "types" ? ".workspace" : ".overview");
  await link.held[0].respond(200, JSON.stringify([{ error: "the disk is full" }]));
  await expectText(tab, notices, new RegExp(`${title.source}.*Failed: the disk is full`));
  await press(tab, `${notices} button`);
  await expectTexts(tab, notices, []);
});

test.each(Object.keys(controls))("a dead link leaves the outcome of %s unknown", async (name) => {
  const site = await openSite();
  const { tab } = site;
  const link = await intercept(tab);
  const title = await controls[name](site);
  await expect.poll(() => link.held.length).toBe(1);
  link.isCut = true;
  await expectText(tab, ".notices", "is lost");
  link.isCut = false;
  await tab.waitForSelector('[data-connection="open"]');
  await expectText(tab, notices, new RegExp(`${title.source}.*The connection failed.* may `));
  if (name === "Change" || name === "Remove") await picture(tab, `unknown-${name}`);
});

test("a proxy's timeout is no refusal, and the next save replaces its notice", async () => {
  const { tab, state } = await openSite();
  const link = await intercept(tab);
  await press(tab, changeButton);
  await change(tab, "9");
  await expect.poll(() => link.held.length).toBe(1);
  await link.held[0].respond(504, "Gateway Timeout");
  await expectText(tab, notices, "The value may not be saved.");
  await change(tab, "8");
  await expect.poll(() => link.held.length).toBe(2);
  await link.held[1].continue();
  await expect.poll(() => state.fresh("A")?.target).toBe(8);
  await expectTexts(tab, notices, []);
});

test("a message that fails its check after the user has left the form is reported", async () => {
  const { tab } = await openSite();
  await openSendForm(tab);
  const link = await intercept(tab, /"name":"check"/);
  await fill(tab, '#send [name="/target"]', "31\n");
  await expect.poll(() => link.held.length).toBeGreaterThan(0);
  await tab.evaluate(`location.hash = "page=overview"`);
  await tab.waitForSelector(".overview");
  for (const request of link.held) await request.continue();
  await expectText(tab, notices, "Nothing was sent. target: Must be at most 30.");
});

test("Change reads numbers as people type them, and shows a refusal above the plot", async () => {
  const { tab, client, state } = await openSite();
  for (const [text, target] of Object.entries({
    ".5": 0.5,
    "5.": 5,
    "+6": 6,
    "07": 7,
    "8,5": 8.5,
  })) {
    await press(tab, changeButton);
    await change(tab, text);
    await expect.poll(() => state.fresh("A")?.target).toBe(target);
  }

  for (const tank of "123456") await client.transmit(SetPoint, { tank, target: 12 });
  await tab.setViewport({ width: 390, height: 720 });
  await tab.evaluate(
    `location.hash = new URLSearchParams({ page: "overview", plot: '["${SetPoint.name}","A","target"]' })`,
  );
  await tab.waitForSelector("#selection canvas");
  await expectText(tab, ".tiles", "Tank 6");
  await press(tab, changeButton);
  await fill(tab, ".tile form input", "31");
  await tab.$eval(".tile form", (form) => form.scrollIntoView({ block: "end" }));
  await press(tab, ".tile form .go");
  await expectTexts(tab, ".tile [role=alert]", ["Not saved. Must be at most 30 °C."]);
  await expectTrue(
    tab,
    `((text) => {
      const { left, bottom } = text.getBoundingClientRect();
      return document.elementFromPoint(left + 1, bottom - 1) === text;
    })(document.querySelector(".tile [role=alert]"))`,
  );
  await tab.waitForSelector('.tile input[aria-invalid="true"][inputmode="decimal"]:focus');
  await expectTexts(tab, notices, []);
  await expectAccessible(tab);
  await picture(tab, "change-refused");

  await change(tab, "1,200");
  await expectText(tab, ".tile [role=alert]", "1,200 is ambiguous. Enter 1200 or 1,2.");
  await tab.keyboard.press("Escape");
  await expectTexts(tab, "[role=alert]", []);
  expect(state.fresh("A")?.target).toBe(8.5);
});

test("a refusal becomes a notice when a search hides its card", async () => {
  const { tab } = await openSite();
  await press(tab, changeButton);
  await change(tab, "31");
  await expectText(tab, ".tile [role=alert]", "at most 30");
  await tab.evaluate(`location.hash = "page=overview&filter=pump"`);
  await expectText(tab, notices, /to 31 °C.*Not saved. Must be at most 30 °C/);
});

test("switching to JSON never drops an invalid field", async () => {
  const { tab } = await openSite();
  await openSendForm(tab);
  await fill(tab, '#send [name="/target"]', "warm");
  await press(tab, "#send .editor-mode button:nth-child(2)");
  await expectText(
    tab,
    "#send-problems",
    "Correct or clear the input first. target: Enter a number",
  );
  expect(await tab.$eval('#send [name="/target"]', (input) => input.value)).toBe("warm");
  await fill(tab, '#send [name="/target"]', "");
  await press(tab, "#send .editor-mode button:nth-child(2)");
  await tab.waitForSelector("#send textarea");
});
