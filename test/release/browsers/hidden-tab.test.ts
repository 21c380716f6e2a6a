// Chromium's own throttling, over a CustomGanglion. No pings wake the page.
import { setTimeout as sleep } from "node:timers/promises";
import { Namespace, Neuron, Plexus, Question } from "plexo";
import { CustomGanglion } from "plexo/custom";
import { jsonCodec } from "plexo/json";
import { expect, onTestFinished, test } from "vitest";
import { WebSocketServer } from "ws";
import { leaseMs } from "../../../src/protocol/kept/peer-table.ts";
import { silenceMsMax } from "../../../src/protocol/kept/sender-liveness.ts";
import { hide, servePage, soonThrottled, useBrowser } from "../../services/browsers/harness.ts";

const browser = useBrowser("chromium", [soonThrottled]);

const neuron = (name, options) => new Neuron(name, new Namespace("dev.tab"), jsonCodec(), options);
const Confirm = new Question(neuron("Confirm"), neuron("Confirmed"));

const source = `
  import { Namespace, Neuron, Plexus, Question } from "plexo";
  import { CustomGanglion } from "plexo/custom";
  import { jsonCodec } from "plexo/json";

  const neuron = (name, options) => new Neuron(name, new Namespace("dev.tab"), jsonCodec(), options);
  const socket = new WebSocket("ws://" + location.host);
  socket.binaryType = "arraybuffer";
  await new Promise((resolve) => (socket.onopen = resolve));
  const ganglion = new CustomGanglion({ send: (message) => socket.send(message) });
  socket.onmessage = (event) => void ganglion.receive(event.data);
  const plexus = new Plexus({ ganglia: [ganglion] });
  await plexus.transmit(neuron("SetPoint", { keep: true }), 12);
  globalThis.answer = () => void plexus.answer(new Question(neuron("Confirm"), neuron("Confirmed")), () => "yes");
  globalThis.follow = () => void plexus.state(neuron("Level", { keep: true })).subscribe((level) => {
    globalThis.level = level.entry()?.value;
    globalThis.wasStale ||= level.entry()?.isStale;
  });
  globalThis.tickedMs = 0;
  const tick = () => {
    globalThis.tickedMs = performance.now();
    setTimeout(tick, 10);
  };
  tick();`;

async function pageAndServer() {
  const site = await servePage(source);
  const sockets = new WebSocketServer({ server: site.server });
  const connected = new Promise((resolve) => {
    sockets.once("connection", (socket) => {
      const ganglion = new CustomGanglion({ send: (message) => socket.send(message) });
      socket.on("message", (data) => void ganglion.receive(data));
      resolve(new Plexus({ ganglia: [ganglion] }));
    });
  });
  const page = await browser.open(site.origin);
  const server = await connected;
  server.on("incident", () => {});
  onTestFinished(() => server.close());
  const setPoint = server.state(neuron("SetPoint", { keep: true }));
  await expect.poll(() => setPoint.entry()).toMatchObject({ value: 12, isStale: false });
  return { page, server, setPoint };
}

/** Waits until a chain of the page's own timers has stood still for longer than any timeout of plexo. */
async function untilThrottled(page) {
  const silentMs = () => page.evaluate("performance.now() - tickedMs");
  await expect.poll(silentMs, { timeout: 150_000, interval: 1_000 }).toBeGreaterThan(8_000);
}

test("a hidden page that only keeps a value stays fresh", { timeout: 240_000 }, async () => {
  const { page, setPoint } = await pageAndServer();
  const reasons = [];
  setPoint.on("change", ({ stale }) => stale && reasons.push(stale.reason));
  await hide(page);
  await untilThrottled(page);
  expect(reasons).toEqual([]);
});

test("a hidden page follows state and answers requests", { timeout: 240_000 }, async () => {
  const { page, server } = await pageAndServer();
  const Level = neuron("Level", { keep: true });
  await server.transmit(Level, 1);
  await page.evaluate("answer(), follow()");
  await expect.poll(() => page.evaluate("globalThis.level")).toBe(1);
  await hide(page);
  await untilThrottled(page);
  expect(await server.ask(Confirm, 1, { timeoutMs: 30_000 })).toBe("yes");
  await server.transmit(Level, 2);
  await expect.poll(() => page.evaluate("[level, wasStale]")).toEqual([2, false]);
});

test("a page that is paused for longer than a lease heals, and takes no peer for dead", async () => {
  const { page, server, setPoint } = await pageAndServer();
  await server.transmit(neuron("Level", { keep: true }), 1);
  await page.evaluate("follow()");
  await expect.poll(() => page.evaluate("globalThis.level")).toBe(1);
  await hide(page);
  // The debugger stops the page like a freeze, but Chromium leaves the WebSocket open.
  const session = await page.createCDPSession();
  await session.send("Debugger.enable");
  await session.send("Debugger.pause");
  await expect.poll(() => setPoint.entry().stale?.reason).toBe("silent");
  await sleep(leaseMs);
  await session.send("Debugger.resume");
  await expect.poll(() => setPoint.entry().isStale).toBe(false);
  await sleep(2 * silenceMsMax);
  expect(await page.evaluate("wasStale")).toBe(false);
});
