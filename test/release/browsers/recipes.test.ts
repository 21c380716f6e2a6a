// The recipes of docs/web-pages.md, with Vite's development server, and pages whose code is cut off.
import { appendFile, mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import process from "node:process";
import { Namespace, Neuron, Plexus, Question } from "plexo";
import { ClientServer } from "plexo/client/server";
import { jsonCodec } from "plexo/json";
import { WebSocketServerGanglion } from "plexo/websocket/server";
import { build, createServer } from "vite";
import { expect, onTestFinished, test } from "vitest";
import { serve, useBrowser } from "../../services/browsers/harness.ts";
import { blockWith } from "../../support/manual.ts";
import { run } from "../../support/set-up/process.ts";

const browser = useBrowser("chromium");
const guide = "docs/web-pages.md";
const details = "docs/protocols/web-pages.md";
const brewery = new Namespace("dev.brewery");
const Temperature = new Neuron("Temperature", brewery, jsonCodec(), { keep: "tank" });

/** Inside the checkout, where "plexo" is this package and React is installed. */
async function projectOf(files) {
  await mkdir("build", { recursive: true });
  const root = await mkdtemp(resolve("build/page-"));
  onTestFinished(() => rm(root, { recursive: true }));
  const all = {
    "tsconfig.json": '{"compilerOptions":{"jsx":"react-jsx"}}',
    "index.html":
      '<!doctype html><div id="app"></div><script type="module" src="/main.tsx"></script>',
    "types.js": `import { Namespace, Neuron } from "plexo"; import { jsonCodec } from "plexo/json";
      export const type = (name, options) => new Neuron(name, new Namespace("dev.brewery"), jsonCodec(), options);
      export const Temperature = type("Temperature", { keep: "tank" });`,
    "connection.ts": blockWith(guide, "// connection.ts") + blockWith(guide, "import.meta.hot"),
    "tanks.tsx": blockWith(guide, "// tanks.tsx"),
    ...files,
  };
  for (const [name, text] of Object.entries(all)) await writeFile(join(root, name), text);
  return root;
}

function attach(server) {
  const ganglion = new WebSocketServerGanglion({ server, path: "/plexo" });
  const plexus = new Plexus({ ganglia: [ganglion], lingerMs: 0 });
  onTestFinished(() => plexus.close());
  return plexus;
}

test("a server renders the component without connecting, and exits", async () => {
  const root = await projectOf({
    "connection.ts": blockWith(guide, "emptyStore"),
    "render.tsx": `import { renderToString } from "react-dom/server"; import { Tanks } from "./tanks.tsx";
      console.log(renderToString(<main><Tanks /></main>));`,
  });
  await build({
    root,
    logLevel: "error",
    build: { ssr: "render.tsx" },
    ssr: { external: ["plexo"] },
  });
  expect(await run(process.execPath, [join(root, "dist/render.js")])).toContain("<main></main>");
});

test("the hook for one key passes the manual's component test", async () => {
  const root = await projectOf({
    "tank.tsx": blockWith(details, "// tank.tsx"),
    "tank.test.tsx": blockWith(details, "a tank shows its temperature"),
    "vitest.config.js": "export default { test: { server: { deps: { external: [/dist/] } } } };",
  });
  const vitest = resolve("node_modules/vitest/vitest.mjs");
  const args = [vitest, "run", "--no-color", "--testTimeout=60000"];
  expect(await run(process.execPath, args, { cwd: root })).toContain("1 passed");
});

test("each edit of the types replaces the page's connection", async () => {
  const root = await projectOf({
    "main.tsx": `import { createRoot } from "react-dom/client"; import { Tanks } from "./tanks.tsx";
      globalThis.runCount = (globalThis.runCount ?? 0) + 1;
      (globalThis.root ??= createRoot(document.getElementById("app"))).render(<Tanks />);
      import.meta.hot.accept();`,
  });
  const server = { host: "127.0.0.1", port: 0 };
  const optimizeDeps = { include: ["react", "react-dom/client", "react/jsx-dev-runtime"] };
  const vite = await createServer({
    root,
    cacheDir: join(root, ".vite"),
    logLevel: "error",
    server,
    optimizeDeps,
  });
  onTestFinished(() => vite.close());
  const plexus = new Plexus();
  const pages = new ClientServer(plexus, { server: vite.httpServer, path: "/plexo" });
  onTestFinished(() => pages.close().then(() => plexus.close()));
  await plexus.transmit(Temperature, { tank: "A", celsius: 11 });
  await vite.listen();
  const page = await browser.open(vite.resolvedUrls.local[0], { expectedErrors: /favicon|404/ });
  for (let runCount = 1; runCount <= 4; runCount += 1) {
    await expect.poll(() => page.evaluate("runCount")).toBe(runCount);
    await expect.poll(() => page.evaluate("document.body.innerText")).toContain("A: 11 °C");
    if (runCount < 4) await appendFile(join(root, "types.js"), "\n// edited");
  }
  await expect.poll(() => pages.clients.length).toBe(1);
});

test("a plexus in a page that has started needs no further code for a request", async () => {
  const root = await projectOf({
    "main.tsx": `import { Plexus, Question } from "plexo"; import { WebSocketGanglion } from "plexo/websocket"; import { type } from "./types.js";
      const open = () => new Plexus({ ganglia: [new WebSocketGanglion({ url: "/plexo" })] });
      const Adjust = new Question(type("Adjust"), type("Adjusted"));
      globalThis.adjust = () => open().ask(Adjust, 12, { timeoutMs: 30000 }).catch((error) => error.reason);`,
  });
  await build({ root, logLevel: "error" });
  const { origin, server } = await serve({ folder: join(root, "dist") });
  const type = (name) => new Neuron(name, brewery, jsonCodec());
  const runs = [];
  attach(server).answer(new Question(type("Adjust"), type("Adjusted")), (value) =>
    runs.push(value),
  );
  const page = await browser.open(origin, { expectedErrors: /Failed to load/ });
  await page.waitForFunction("globalThis.adjust");
  // The page opens its plexus only now, when the server takes nothing but WebSockets.
  server.removeAllListeners("request").on("request", (request) => request.socket.destroy());
  expect([await page.evaluate("adjust()"), runs]).toEqual([1, [12]]);
});
