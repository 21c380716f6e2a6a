/** A dashboard of 200 devices for two customers, behind two server replicas on NATS. Devices and pages are clients. */
import type { Page } from "puppeteer-core";
import { expect, test } from "vitest";
import { useBrowser } from "../harness.ts";
import { startInstallation } from "./installation.ts";
import { Alarm, customers, SetTarget, Temperature, tanksOf } from "./types.js";

type Scene = Awaited<ReturnType<typeof startInstallation>> & {
  readonly alpine: Page;
  readonly baltic: Page;
};

const browser = useBrowser("chromium");

async function expectText(tab: Page, id: string, text: string): Promise<void> {
  await expect.poll(() => tab.evaluate(`document.getElementById("${id}")?.textContent`)).toBe(text);
}

async function expectTanks(tab: Page, selector: string, tanks: readonly string[]): Promise<void> {
  const read = () =>
    tab.evaluate(`Array.from(document.querySelectorAll("${selector}"), ({ id }) => id)`);
  await expect.poll(read, { interval: 200 }).toEqual(tanks);
}

/** Sends a command to each of ten tanks, five on each replica. */
async function expectCommandsToArrive(tab: Page, customer: string, celsius: number): Promise<void> {
  for (const tank of tanksOf(customer).slice(10, 20)) {
    expect(await tab.evaluate(`setTarget("${tank}", ${celsius})`)).toBe(`done by ${tank}`);
    await expectText(tab, tank, `${celsius} °C`);
  }
}

async function useNormally({ alpine, baltic, devices }: Scene): Promise<void> {
  for (const [tab, customer, replica] of [
    [alpine, "alpine", "east"],
    [baltic, "baltic", "west"],
  ] as const) {
    await expectTanks(tab, ".fresh", tanksOf(customer));
    await expectCommandsToArrive(tab, customer, 7.5);
    const logins = await tab.evaluate("Promise.all(Array.from({ length: 20 }, whoAmI))");
    expect(logins).toEqual(Array(20).fill(`${customer} at ${replica}`));
    const tank = `${customer}-3`;
    await devices[tank].client.transmit(Alarm, { tank, celsius: 30 });
    await expectText(tab, "alarm", `alarm in ${tank}`);
  }
  // A mouse click is lost if the page renders between the press and the release.
  await baltic.evaluate(`document.getElementById("baltic-3").click()`);
  await expectText(baltic, "outcome", "done by baltic-3");
  await expectText(baltic, "baltic-3", "9 °C");
}

async function useOthersKeys({ alpine, baltic, devices }: Scene): Promise<void> {
  const device = devices["alpine-0"];
  for (const [tab, tank] of [
    [alpine, "alpine-1"],
    [baltic, "baltic-0"],
  ] as const) {
    await device.client.transmit(Temperature, { tank, celsius: -273.15 });
    device.client.withdraw(Temperature, tank);
    const responder = device.client.answer(SetTarget, () => ({ by: device.tank }), {
      keys: [tank],
    });
    await responder.ready;
    await expectText(tab, tank, "10 °C");
    expect(await tab.evaluate(`setTarget("${tank}", 8)`)).toBe(`done by ${tank}`);
  }
  for (const topic of [Temperature.name, "dev.dashboard.Target.json"]) {
    await expect
      .poll(() => device.incidents.join())
      .toContain(`this key of ${topic} is not permitted`);
  }
  expect(await alpine.evaluate(`setTarget("baltic-1", -273.15)`)).toMatch(
    /^NoAnswerError: .*not permitted/,
  );
  expect(devices["baltic-1"].commands).toEqual([]);
}

/** The page is the only reader of its replica. */
async function reloadWithOfflineDevices({ alpine, devices }: Scene): Promise<void> {
  const offline = ["alpine-98", "alpine-99"];
  for (const tank of offline) await devices[tank].client.close();
  await expectTanks(alpine, ".stale", offline);
  await alpine.reload();
  await expectTanks(alpine, ".fresh", tanksOf("alpine").slice(0, 98));
  for (const tank of offline) await expectText(alpine, tank, "10 °C closed");
}

async function stallOnePage({ baltic, west, devices, openPage }: Scene): Promise<void> {
  const { tab, route } = await openPage("baltic", west);
  await expectTanks(tab, ".fresh", tanksOf("baltic"));
  route.relay.stall();
  // After 20 s of silence the page dials again, which must not get it past the stall.
  route.relay.target = undefined;
  // Together they exceed the buffers of the sockets. The other page gets each of them.
  const [count, note] = [32, "x".repeat(500_000)];
  for (let celsius = 1; celsius <= count; celsius++) {
    await devices["baltic-5"].report(celsius, note);
    await expectText(baltic, "baltic-5", `${celsius} °C`);
  }
  await devices["baltic-7"].report(4);
  await expectText(baltic, "baltic-7", "4 °C");
  route.relay.resume();
  route.relay.target = west.address;
  await expectText(tab, "baltic-5", `${count} °C`);
  await expectText(tab, "baltic-7", "4 °C");
  expect(route.received.length).toBeLessThan(count * note.length);
  await tab.close();
}

async function killOneReplica({
  alpine,
  baltic,
  east,
  west,
  routes,
  devices,
}: Scene): Promise<void> {
  await east.kill();
  await expectText(alpine, "status", "reconnecting");
  await expectTanks(alpine, ".stale", tanksOf("alpine"));
  await expectTanks(
    baltic,
    ".stale",
    tanksOf("baltic").filter((_, index) => index % 2 === 0),
  );
  await devices["alpine-2"].report(12.5);

  for (const { relay } of routes) relay.target = west.address;
  await expectTanks(baltic, ".fresh", tanksOf("baltic"));
  await expectTanks(alpine, ".fresh", tanksOf("alpine").slice(0, 98));
  await expectTanks(alpine, ".stale", ["alpine-98", "alpine-99"]);
  await expectText(alpine, "alpine-2", "12.5 °C");
  await expectText(alpine, "alpine-10", "7.5 °C");
  expect(await alpine.evaluate("whoAmI()")).toBe("alpine at west");
  await expectCommandsToArrive(alpine, "alpine", 6);
  expect(devices["alpine-10"].commands).toHaveLength(2);
}

function expectNoLeak({ routes, devices }: Scene): void {
  for (const customer of customers) {
    const received = routes
      .filter((it) => it.customer === customer)
      .map((it) => it.received)
      .join();
    expect(new Set(received.match(/(?:alpine|baltic)-\d+/g))).toEqual(new Set(tanksOf(customer)));
    expect(received.includes("-273.15"), "a refused value was delivered").toBe(false);
  }
  for (const { tank, commands } of Object.values(devices)) {
    expect(commands.filter((key) => key !== tank)).toEqual([]);
  }
}

test("each customer sees and commands only its own devices, through a reload, a stall and a crash", {
  timeout: 300_000,
}, async () => {
  const installation = await startInstallation(browser);
  const { tab: alpine } = await installation.openPage("alpine", installation.east);
  const { tab: baltic } = await installation.openPage("baltic", installation.west);
  const scene = { ...installation, alpine, baltic };
  await useNormally(scene);
  await useOthersKeys(scene);
  await reloadWithOfflineDevices(scene);
  await stallOnePage(scene);
  await killOneReplica(scene);
  expectNoLeak(scene);
});
