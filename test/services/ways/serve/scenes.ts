/** The promises about writes. Each scene runs for each way in, and each format. */
import { expect } from "vitest";
import type { Disk } from "../disk.ts";
import type { Scene } from "../table.ts";
import type { Reading } from "../types.ts";
import { expectShown } from "./readers.ts";
import { type Family, failing, type Site } from "./site.ts";
import type { Writer, WriterName } from "./writers.ts";

export interface Stage {
  readonly site: Site;
  readonly writer: Writer;
  readonly family: Family;
  /** A valid value, whose key no other test uses. */
  readonly good: Reading;
}

const often = { interval: 5 };

/** An invalid value, and the field that its error must name. */
type Misfit = [Reading, RegExp];

function misfitsOf({ family, good }: Stage): [Misfit, ...Misfit[]] {
  const misfits: [Misfit, ...Misfit[]] = [
    [{ ...good, value: "warm" as never }, /(?:[/.]|field )value\b/],
  ];
  if (!family.hasRules) return misfits;
  misfits.push([{ ...good, value: 120 }, /\/value\b/]);
  // Matches one pattern, but not the other.
  misfits.push([{ ...good, tank: `${good.tank}x` }, /\/tank\b/]);
  if (family.source === "declared") misfits.push([{ ...good, value: 13 }, /\/value\b/]);
  return misfits;
}

/** The far end has handled exactly these values. */
async function expectHandled({ site }: Stage, ...readings: Reading[]): Promise<void> {
  await expect.poll(() => site.handled, often).toEqual(readings);
}

async function storedOn(disk: Disk, { family, good }: Stage): Promise<number[]> {
  const readings = await disk.settingsAfterCrash(family.Setting);
  return readings.filter(({ tank }) => tank === good.tank).map(({ value }) => value);
}

async function sendOnlyValid(stage: Stage): Promise<void> {
  const { site, writer, family, good } = stage;
  const { decodeErrors } = site.plexus.stats();
  for (const [bad, field] of misfitsOf(stage))
    await expect(writer.send(family.Sample, bad, family)).rejects.toThrow(field);
  await writer.send(family.Sample, good, family);
  await expectHandled(stage, good);
  expect(site.plexus.stats().decodeErrors).toBe(decodeErrors);
}

async function storeAndDelete(stage: Stage, disk: Disk): Promise<void> {
  const { site, writer, family, good } = stage;
  const state = site.plexus.state(family.Setting);
  await writer.send(family.Setting, good, family);
  expect(await storedOn(disk, stage)).toEqual([good.value]);
  await expect
    .poll(() => state.all(good.tank), often)
    .toMatchObject([{ value: good, isStale: false }]);
  await expectHandled(stage, good);
  await writer.withdraw(family.Setting, good.tank);
  await expect.poll(() => state.all(good.tank), often).toEqual([]);
  await expect.poll(() => storedOn(disk, stage), often).toEqual([]);
}

async function expectNoStore({ writer, family, good }: Stage): Promise<void> {
  await expect(writer.send(family.Setting, good, family)).rejects.toThrow("has no store");
}

/** Stores the good value by another way than the writer's. */
async function storeGood(stage: Stage): Promise<void> {
  const { site, family, good } = stage;
  await site.server.call("send", { topic: family.Setting.name, json: JSON.stringify(good) });
  await expectHandled(stage, good);
}

export const scenes: readonly (Scene<WriterName, Stage> & { needsDeclaredType?: true })[] = [
  {
    promise: "Only a valid value is sent",
    run: sendOnlyValid,
    lacks: [
      {
        ways: ["command"],
        instead: "warning",
        async run(stage) {
          const { writer, family, good } = stage;
          // A value that does not fit a binary layout has no payload to send.
          if (!family.hasRules) return await sendOnlyValid(stage);
          expect(await writer.send(family.Sample, { ...good, value: 120 }, family)).toMatch(
            /warning: .*site.*: \/value must be at most 30/,
          );
          expect(await writer.send(family.Sample, good, family)).toBe("");
          await expectHandled(stage, good);
        },
      },
    ],
  },
  {
    promise: "A request gets its reply or its error",
    async run(stage) {
      const { writer, family, good } = stage;
      for (const [bad, field] of misfitsOf(stage))
        await expect(writer.ask(family, bad)).rejects.toThrow(field);
      const typed = { ...good, value: failing.typed };
      await expect(writer.ask(family, typed)).rejects.toThrow(/too little ice.*"left":2\.5}/);
      const unexpected = { ...good, value: failing.unexpected };
      await expect(writer.ask(family, unexpected)).rejects.toThrow("log has the reason");
      expect(await writer.ask(family, good)).toMatchObject({ ...good, value: good.value - 1 });
      await expectHandled(stage, typed, unexpected, good);
    },
  },
  {
    promise: "The server stores and deletes a durable value",
    run: (stage) => storeAndDelete(stage, stage.site.disk),
    lacks: [
      {
        ways: ["plexus"],
        instead: "own store",
        run: (stage) => storeAndDelete(stage, stage.site.ownDisk),
      },
      { ways: ["Python, `mesh://`", "command"], instead: "error", run: expectNoStore },
    ],
  },
  {
    promise: "An invalid value replaces no stored one",
    needsDeclaredType: true,
    async run(stage) {
      const { site, writer, family, good } = stage;
      const state = site.plexus.state(family.Setting);
      await storeGood(stage);
      for (const [bad, field] of misfitsOf(stage))
        await expect(writer.send(family.OutdatedSetting, bad, family)).rejects.toThrow(field);
      // Whatever the server has published arrives before this request.
      await writer.ask(family, good);
      await expectHandled(stage, good, good);
      await expect
        .poll(() => state.all(good.tank), often)
        .toMatchObject([{ value: good, isStale: false }]);
      expect(await storedOn(site.disk, stage)).toEqual([good.value]);
    },
    lacks: [
      { ways: ["Python, `mesh://`", "command"], instead: "error", run: expectNoStore },
      {
        ways: ["plexus"],
        instead: "stale",
        async run(stage) {
          const { site, writer, family, good } = stage;
          await storeGood(stage);
          const [[bad]] = misfitsOf(stage);
          // Here the field has another meaning, so a tool may show the new value as stale.
          const value = ["protobuf", "capnp"].includes(family.format) ? { tank: good.tank } : good;
          await expectShown(site, family.Setting, { value, isStale: true }, () =>
            writer.send(family.OutdatedSetting, bad, family),
          );
          expect(await storedOn(site.disk, stage)).toEqual([good.value]);
        },
      },
    ],
  },
];
