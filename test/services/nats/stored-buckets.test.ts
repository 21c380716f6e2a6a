/** The buckets that each release has left. test/golden/README.md lists the history of each key. */
import { describe, expect, test } from "vitest";
import { copyOfStored, versionsFrom } from "../../support/stored/files.ts";
import { expectAll, startProgram, startReplica, Target } from "./settings-site.ts";
import { startStoredServer } from "./stored-streams.ts";

const restored = (degrees: number) => [degrees, "restored"];

async function restoreSite(version: string): Promise<string> {
  const { server } = await startStoredServer(version, "bucket");
  return `nats://${server.address}?stream=SITE`;
}

test.each(["0.3", "0.4", "0.5"])(
  "a bucket of %s has the value of a program, but not the withdrawn one, also a second time",
  async (version) => {
    const url = await restoreSite(version);
    for (const start of ["first", "second"]) {
      const { plexus, incidents } = await startProgram(url);
      await expectAll([plexus.state(Target)], { own: restored(7) });
      expect(incidents, `at the ${start} start`).toEqual([]);
      await plexus.close();
    }
  },
);

describe.each(versionsFrom("0.6"))("a bucket of %s", (version) => {
  const ofProgram = { own: restored(7), overridden: restored(4) };
  /** Servers of 0.6 wrote no records, so no other server can publish their settings as fresh. */
  const shared = (degrees: number) => (version === "0.6" ? restored(degrees) : degrees);

  test("gives a program its settings and the override, but no deleted value", async () => {
    const { plexus, incidents } = await startProgram(await restoreSite(version));
    const settings = { set: restored(11), changed: restored(12) };
    await expectAll([plexus.state(Target)], { ...ofProgram, ...settings });
    expect(incidents).toEqual([]);
  });

  test("gives new servers its settings, which they can change and delete", async () => {
    const url = await restoreSite(version);
    const [one, two] = [await startReplica(url), await startReplica(url)];
    const states = [one.page.state(Target), two.page.state(Target)];
    await expectAll(states, { ...ofProgram, set: shared(11), changed: shared(12) });
    await two.set("changed", 22);
    await two.set("deleted", 23);
    await two.remove("set");
    await expectAll(states, { ...ofProgram, changed: 22, deleted: 23 });
  });

  test("opens with the store of its server, also a second time", async () => {
    const url = await restoreSite(version);
    const store = copyOfStored(version, "bucket-store");
    const writer = await startReplica(url, { store });
    const other = await startReplica(url);
    const states = [writer.page.state(Target), other.page.state(Target)];
    // A marker of 0.6 does not say that it withdraws only an override, so it deletes the setting.
    const unchanged = version === "0.6" ? ofProgram : { ...ofProgram, uncovered: 15 };
    await expectAll(states, { ...unchanged, set: 11, changed: 12 });
    await other.set("changed", 22);
    await other.remove("set");
    await expectAll(states, { ...unchanged, changed: 22 });
    await Promise.all([writer.plexus.close(), other.plexus.close()]);

    const again = await startReplica(url, { store });
    await expectAll([again.page.state(Target)], { ...unchanged, changed: 22 });
    expect(again.incidents).toEqual([]);
  });
});
