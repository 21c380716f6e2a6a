/** Runs the scenes on a site for each configuration. */
import { beforeAll, describe, test } from "vitest";
import { deferToEnd } from "../defer-to-end.ts";
import { Keys } from "./keys.ts";
import type { Configuration } from "./replica.ts";
import { scenes } from "./scenes.ts";
import { type Plan, Site } from "./site.ts";

/** `plexo serve` always has a file, and a user's own server stores only its `types`. */
export const configurations: readonly Configuration[] = [
  { server: "own server", storage: "bucket", hasTypes: true },
  { server: "own server", storage: "file and bucket", hasTypes: true },
  { server: "plexo serve", storage: "file and bucket", hasTypes: true },
  { server: "plexo serve", storage: "file and bucket", hasTypes: false },
  { server: "own server", storage: "file", hasTypes: true },
  { server: "plexo serve", storage: "file", hasTypes: true },
  { server: "plexo serve", storage: "file", hasTypes: false },
];

export function testSite(plan: Plan): void {
  const { server, servers, clients, storage, hasTypes } = plan;
  const types = hasTypes ? "with types" : "without types";
  describe.concurrent(`${server} (${servers.name}), clients (${clients.name}), ${storage}, ${types}`, () => {
    const defer = deferToEnd();
    let site: Site;
    beforeAll(async () => {
      site = new Site(plan, defer);
      await site.open();
    });

    for (const { promise, holds, run } of scenes) {
      if (holds?.(plan) === false) continue;
      // oxlint-disable-next-line vitest/expect-expect, vitest/valid-title -- The scene has the title and the assertions.
      test(promise, { concurrent: false }, async ({ expect, onTestFailed }) => {
        const { writers, devices, replicas } = site;
        onTestFailed(() => console.error(replicas.map(({ log }) => log).join("\n")));
        const all = { type: site.types.Setting, writers, devices };
        await run({ site, expect, newKeys: (cast) => new Keys(expect, { ...all, ...cast }) });
      });
    }
  });
}
