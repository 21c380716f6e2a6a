/** The installed package under Jest, with the settings of the manual. */
import { execFile } from "node:child_process";
import { readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";
import { freePort } from "../../support/free-port.ts";
import { environment, setUpPackedProject } from "../../support/set-up/packed-project.ts";

const packages = [
  "jest@30",
  "ts-jest@29",
  "typescript@5",
  "@swc/core@1",
  "@swc/jest",
  "@types/jest@30",
  "@types/node@20",
  "zod@4",
];

test("a test in a CommonJS project sends requests over sockets", async () => {
  const folder = await setUpPackedProject();
  onTestFinished(() => rm(folder, { recursive: true }));
  const npm = (...args) => promisify(execFile)("npm", args, { cwd: folder, env: environment });
  await npm("pkg", "set", "type=commonjs");
  await npm("install", ...packages);

  const manual = await readFile("docs/install.md", "utf8");
  const [, settings] = /## Jest\n[^]*?```json\n([^]*?)```/.exec(manual);
  await writeFile(join(folder, "jest.config.json"), settings);
  const compilerOptions = {
    module: "commonjs",
    target: "es2022",
    strict: true,
    skipLibCheck: true,
  };
  await writeFile(join(folder, "tsconfig.json"), JSON.stringify({ compilerOptions }));
  const urls = [`pair://127.0.0.1:${await freePort()}`, `ws://127.0.0.1:${await freePort()}`];
  await writeFile(
    join(folder, "service.test.ts"),
    `import { Namespace, Neuron, openGanglion, Plexus, Question } from "plexo";
    import { jsonCodec } from "plexo/json";
    import * as z from "zod";
    const shop = new Namespace("shop");
    const Order = new Neuron("Order", shop, jsonCodec(z.object({ count: z.number() })));
    const Price = new Question(Order, new Neuron("Total", shop, jsonCodec(z.number())));

    test.each(${JSON.stringify(urls)})("%s", async (url) => {
      const server = new Plexus({ ganglia: [await openGanglion(url + "?bind")] });
      await server.answer(Price, ({ count }) => count * 7).ready;
      const client = new Plexus({ ganglia: [await openGanglion(url)] });
      expect(await client.ask(Price, { count: 3 })).toBe(21);
      await client.close();
      await server.close();
    }, 120_000);`,
  );

  const { stdout } = await npm("exec", "--", "jest", "--json", "--cacheDirectory=.jest");
  expect(JSON.parse(stdout)).toMatchObject({ success: true, numPassedTests: urls.length });
});
