/** Every promise, by every way in that a program has. */
import { beforeAll, test } from "vitest";
import { setUpPython } from "./python-driver.ts";
import { scenes } from "./scenes.ts";
import { openSite } from "./site.ts";
import { cellOf, testTable } from "./table.ts";
import { ways } from "./ways.ts";

beforeAll(setUpPython);

for (const scene of scenes) {
  for (const [name, way] of ways) {
    const { result, run } = cellOf(scene, name);
    // oxlint-disable-next-line vitest/expect-expect -- The scene has the assertions.
    test.concurrent(`${scene.promise}: ${name} (${result})`, async (context) => {
      await run(await openSite(way, context));
    });
  }
}

testTable(scenes, [...ways.keys()]);
