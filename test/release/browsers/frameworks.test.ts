// The pages of examples/web, built by Vite, against their own server.
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { build } from "vite";
import { expect, onTestFinished, test } from "vitest";
import { tsc } from "../../../scripts/compiler.js";
import { fill } from "../../services/browsers/console/panels.ts";
import { screenshot, serve, useBrowser } from "../../services/browsers/harness.ts";
import { freePort } from "../../support/free-port.ts";
import { RunningProgram } from "../../support/running-program.ts";
import { run } from "../../support/set-up/process.ts";

const browser = useBrowser("chromium");

async function startServer(port, origin) {
  const server = new RunningProgram("examples/web/server", [String(port), origin]);
  onTestFinished(() => server.kill());
  await server.prints("listening at");
  return server;
}

/** `NODE_ENV` is "test", so these are development builds, in which `StrictMode` subscribes twice. */
async function buildPage(framework, outDir, port) {
  const usePort = {
    name: "use-port",
    transform: (code, id) =>
      id.endsWith("web/connection.ts") ? code.replace(":8080", `:${port}`) : undefined,
  };
  const root = `examples/web/${framework}`;
  await build({ root, logLevel: "error", plugins: [usePort], build: { outDir, minify: false } });
}

test.each(["react", "vue", "svelte"])("the page in %s", async (framework) => {
  const folder = await mkdtemp(join(tmpdir(), "plexo-page-"));
  onTestFinished(() => rm(folder, { recursive: true }));
  const { origin } = await serve({ folder });
  const port = await freePort();
  const server = await startServer(port, origin);
  await buildPage(framework, folder, port);
  const page = await browser.open(origin, { expectedErrors: /WebSocket connection to/ });
  const texts = (selector) => () =>
    page.$$eval(selector, (all) => all.map((element) => element.textContent));
  const staleTanks = texts("tr.stale td:first-child");
  const setPoints = texts("td:nth-child(3)");

  await expect.poll(texts("[role=status]")).toEqual(["Server: connected"]);
  await expect.poll(texts("[aria-busy=false] td:first-child")).toEqual(["A", "B", "C"]);
  await expect.poll(staleTanks).toEqual(["C"]);

  await page.select("select", "B");
  await fill(page, "input", "99");
  await page.click("button");
  await expect.poll(texts("output")).toEqual([expect.stringContaining("choose 0 to 30 °C")]);
  await fill(page, "input", "15");
  await page.click("button");
  await expect.poll(texts("output")).toEqual(["Tank B is set to 15 °C."]);
  await expect.poll(setPoints).toEqual(["12 °C", "15 °C", "4 °C"]);
  await screenshot(page, `example-${framework}`);

  server.kill();
  await expect.poll(texts("[role=status]")).toEqual(["Server: reconnecting"]);
  await expect.poll(staleTanks).toEqual(["A", "B", "C"]);

  await startServer(port, origin);
  await expect.poll(texts("[role=status]")).toEqual(["Server: connected"]);
  await expect.poll(setPoints).toEqual(["12 °C", "18 °C", "4 °C"]);
  await expect.poll(staleTanks).toEqual(["C"]);
});

test("the stores fit React's types, in a project with the DOM's types", async () => {
  expect(await run(process.execPath, [tsc, "-p", "examples/web/react"])).toBe("");
});
