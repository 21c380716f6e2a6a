/** The promises about order, `flush` and `close` behind a full connection, by every way in. */
import { beforeAll, test } from "vitest";
import { fullScenes } from "./full-scenes.ts";
import { setUpPython } from "./python-driver.ts";
import { openSite } from "./site.ts";
import { cellOf } from "./table.ts";
import { ways } from "./ways.ts";

beforeAll(setUpPython);

for (const scene of fullScenes) {
  for (const [name, way] of ways) {
    const { result, run } = cellOf(scene, name);
    // Not concurrent: peers disconnect a stalled link unless it is filled within seconds.
    // oxlint-disable-next-line vitest/expect-expect -- The scene has the assertions.
    test(`${scene.promise}: ${name} (${result})`, async (context) => {
      await run(await openSite(way, context));
    });
  }
}
