// @module-tag long
/** The packed plexo on the Windows builds of Node and Python, under Wine. Needs Linux and root. */
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { beforeAll, expect, test } from "vitest";
import { run } from "../../support/set-up/process.ts";
import { type Program, Site } from "./site.ts";

const plexo = "node_modules/plexo/dist/cli/main.js";
const reading = "tank A has 11.4 °C";

let site: Site;

beforeAll(async () => {
  site = await Site.open();
  return () => site.close();
}, 900_000);

test("the programs run as on Windows, below a path with spaces and umlauts", async () => {
  const program = site.node(site.windows, "-p", "process.platform + ' ' + process.cwd()");
  await expect.poll(program.output).toContain("win32 C:\\Jürgen Müller\\Brauerei Süd");
});

test("the README's quickstart works", async () => {
  const subscriber = site.node(site.windows, "subscriber.mjs");
  await site.node(site.windows, "publisher.mjs").succeeds();
  await expect.poll(subscriber.output).toContain(reading);
});

test.for([
  ["mesh", "windows", "linux"],
  ["mesh", "linux", "windows"],
  ["multicast", "windows", "linux"],
  ["multicast", "linux", "windows"],
  ["pair", "windows", "linux"],
  ["pair", "linux", "windows"],
] as const)("%s carries a message from %s to %s", async ([scheme, from, to]) => {
  const isPair = scheme === "pair";
  const url = isPair ? `pair://${site[to].address}:5580` : `${scheme}://?open`;
  const subscriber = site.node(site[to], "subscriber.mjs", isPair ? `${url}?bind` : url);
  await site.node(site[from], "publisher.mjs", url).succeeds();
  await expect.poll(subscriber.output).toContain(reading);
});

test("a store has the last saved value after each kill", async () => {
  let saved: number | undefined;
  for (const celsius of [12, 4, 7]) {
    const program = site.node(site.windows, "settings.mjs", String(celsius));
    await expect.poll(program.output).toContain("saved");
    await program.kill();
    expect(program.output()).toContain(`found ${saved}\n`);
    saved = celsius;
  }
});

test("`serve --log` restores a value after a kill, and continues its log", async () => {
  const token = "a-token-for-the-tests-under-wine";
  await writeFile(join(site.project, "admin.token"), token, { mode: 0o600 });
  const options = ["--log", "Gär log.mcap", "--max-size", "1GB", "--token-file", "admin.token"];
  const serve = (): Program => site.node(site.windows, plexo, "serve", "mesh://?open", ...options);
  const entry = async (): Promise<unknown> => {
    const url = "http://127.0.0.1:5590/state/dev.brewery.Temperature.json/Gärtank";
    const init = JSON.stringify({ headers: { authorization: `Bearer ${token}` } });
    const script = `console.log(await (await fetch("${url}", ${init})).text())`;
    const [file, ...args] = site.windows.command(["node", "--input-type=module", "-e", script]);
    return JSON.parse(await run(file, args));
  };
  const logged = async (): Promise<string> => {
    await site
      .node(site.linux, plexo, "export", "Gär log.mcap", "--force", "-o", "log.csv")
      .succeeds();
    return readFile(join(site.project, "log.csv"), "utf8");
  };
  const publish = async (celsius: number): Promise<Program> => {
    const sensor = site.node(site.linux, "sensor.mjs", String(celsius));
    await expect.poll(logged).toContain(String(celsius));
    return sensor;
  };

  const first = serve();
  await expect.poll(first.output).toContain("5590");
  const sensor = await publish(18.125);
  await first.kill();
  await sensor.kill();

  await expect.poll(serve().output).toContain("5590");
  await expect.poll(entry).toMatchObject({ value: { celsius: 18.125 }, isStale: true });
  await publish(19.375);
  expect(await logged()).toContain("18.125");
});

test("the README's Python program publishes through its private server", async () => {
  const [, program = ""] = /```python\n([^]*?)```/.exec(await readFile("README.md", "utf8")) ?? [];
  await writeFile(join(site.project, "publisher.py"), program);
  const subscriber = site.node(site.windows, "subscriber.mjs");
  // Python does not wait for a subscriber, so first see that this one runs.
  await site.node(site.windows, "publisher.mjs").succeeds();
  await site.python("publisher.py").succeeds();
  await expect.poll(subscriber.output).toContain("tank B has 9.5 °C");
});
