/** Every write, by every way in and in every format, with one `plexo serve`. */
import { beforeAll, describe, test } from "vitest";
import { deferToEnd } from "../defer-to-end.ts";
import { setUpPython } from "../python-driver.ts";
import { cellOf, testTable } from "../table.ts";
import { scenes } from "./scenes.ts";
import { openSite, type Site } from "./site.ts";
import { familiesFor, type Writer, writers } from "./writers.ts";

let site: Site;
let keyCount = 0;
const deferToFileEnd = deferToEnd();

beforeAll(setUpPython);
beforeAll(async () => {
  site = await openSite(deferToFileEnd);
});

describe.each([...writers])("%s", (name, start) => {
  let writer: Writer;
  const defer = deferToEnd();
  beforeAll(async () => {
    writer = await start({ ...site, defer });
  });

  for (const scene of scenes) {
    const { result, run } = cellOf(scene, name);
    for (const family of familiesFor(name)) {
      const { source, format } = family;
      if (scene.needsDeclaredType && source !== "declared") continue;
      // oxlint-disable-next-line vitest/expect-expect -- The scene has the assertions.
      test(`${scene.promise}: ${source} ${format} (${result})`, async () => {
        site.handled.length = 0;
        await run({ site, writer, family, good: { tank: `Tank${keyCount++}`, value: 11.5 } });
      });
    }
  }
});

testTable(scenes, [...writers.keys()]);
