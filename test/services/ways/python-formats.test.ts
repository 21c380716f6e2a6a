/** The promises of promises.test.ts, in Python's other formats. */
import { beforeAll, describe, test, vi } from "vitest";
import type { WayName } from "./ways.ts";

/** They need limits and units. test/services/python-formats has the changes that Protocol Buffers can show. */
const needRules = [
  "An invalid value reaches no remote handler",
  "A changed meaning is reported",
  "A missed update makes the old value stale",
];
/** These formats have no keys, so they run the promises about messages and requests. */
const isOfState = /value|fresh|update|withdrawals|outage|meaning/;

const formats: Record<string, (promise: string) => boolean> = {
  protobuf: (promise) => !needRules.includes(promise),
  msgpack: () => true,
  bytes: (promise) => !isOfState.test(promise),
  text: (promise) => !isOfState.test(promise),
};

for (const [format, applies] of Object.entries(formats)) {
  // The scenes import their types, which read the format when they load.
  vi.resetModules();
  vi.stubEnv("WAYS_FORMAT", format);
  const [{ scenes }, { openSite }, { cellOf }, { ways }, { setUpPython }] = [
    await import("./scenes.ts"),
    await import("./site.ts"),
    await import("./table.ts"),
    await import("./ways.ts"),
    await import("./python-driver.ts"),
  ];
  const names: WayName[] = ["Python, `ws://`"];
  // A private server passes on the same payloads, so one format suffices.
  if (format === "protobuf") names.push("Python, `mesh://`");

  describe(`in ${format}`, () => {
    beforeAll(setUpPython);
    for (const scene of scenes.filter(({ promise }) => applies(promise))) {
      for (const [name, way] of [...ways].filter(([each]) => names.includes(each))) {
        // oxlint-disable-next-line vitest/expect-expect -- The scene has the assertions.
        test.concurrent(`${scene.promise}: ${name}`, async (context) => {
          await cellOf(scene, name).run(await openSite(way, context));
        });
      }
    }
  });
}
