/** Settings by every way in: runs the scenes on a site for each configuration. */
import { readFileSync } from "node:fs";
import { beforeAll, describe, test } from "vitest";
import { deferToEnd } from "../defer-to-end.ts";
import { setUpPython } from "../python-driver.ts";
import { Keys } from "./keys.ts";
import { Setting } from "./programs/types.js";
import type { Configuration } from "./replica.ts";
import { scenes } from "./scenes.ts";
import { Site } from "./site.ts";

/** `plexo serve` always has a file, and a user's own server stores only its `types`. */
const configurations: readonly Configuration[] = [
  { server: "own server", storage: "bucket", hasTypes: true },
  { server: "own server", storage: "file and bucket", hasTypes: true },
  { server: "plexo serve", storage: "file and bucket", hasTypes: true },
  { server: "plexo serve", storage: "file and bucket", hasTypes: false },
  { server: "own server", storage: "file", hasTypes: true },
  { server: "plexo serve", storage: "file", hasTypes: true },
  { server: "plexo serve", storage: "file", hasTypes: false },
];

beforeAll(setUpPython);

for (const configuration of configurations) {
  const { server, storage, hasTypes } = configuration;
  const types = hasTypes ? "with types" : "without types";
  describe.concurrent(`${server}, ${storage}, ${types}`, () => {
    const defer = deferToEnd();
    let site: Site;
    beforeAll(async () => {
      site = new Site(configuration, defer);
      await site.open();
    });

    for (const { promise, holds, run } of scenes) {
      if (holds?.(configuration) === false) continue;
      // oxlint-disable-next-line vitest/expect-expect, vitest/valid-title -- The scene has the title and the assertions.
      test(promise, { concurrent: false }, async ({ expect, onTestFailed }) => {
        const { writers, devices, replicas } = site;
        onTestFailed(() => console.error(replicas.map(({ log }) => log).join("\n")));
        const all = { type: Setting, writers, devices };
        await run({ site, expect, newKeys: (cast) => new Keys(expect, { ...all, ...cast }) });
      });
    }
  });
}

test("Guarantees has these promises", ({ expect }) => {
  const page = readFileSync("docs/guarantees.md", "utf8");
  expect(scenes.filter(({ promise }) => !page.includes(`\n### ${promise}\n`))).toEqual([]);
});
