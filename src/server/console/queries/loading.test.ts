/** What plots show and read while a log loads. */
import { statSync, truncateSync } from "node:fs";
import { join } from "node:path";
import { openRecording } from "plexo/record";
import { expect, onTestFinished, test, vi } from "vitest";
import { startMs, topic } from "../../../../test/support/console/events.ts";
import { newFolder, writeCellar } from "../../../../test/support/console/recordings.ts";
import { makeLatch } from "../../../util/waiting/latch.ts";
import { dayMs } from "../format.ts";
import { RecordingLoader } from "../recording-loader.ts";
import { EraQueries } from "./era-queries.ts";

const query = { topic, field: "celsius", bucketCount: 100 };
const patience = { timeout: 20_000, interval: 10 };

function open(recording, { seam, ...options } = {}) {
  const reopen = vi.fn(async () => recording);
  const all = { recording, reopen, names: [], span: {}, ...options };
  const log = new RecordingLoader(all, 2 ** 24, seam);
  onTestFinished(() => log.close());
  const { handlers } = new EraQueries({ live: undefined, log, places: [], troubles: () => [] });
  const loaded = async () => {
    await expect.poll(() => log.status, patience).not.toHaveProperty("loadedShare");
  };
  return { log, handlers, reopen, loaded };
}

async function cellar(count) {
  return await openRecording(await writeCellar(join(newFolder(), "log.mcap"), { count }));
}

/** It seems to have a year of packed parts. The read of its oldest span waits for `rest`. */
async function year() {
  const folder = newFolder();
  for (const [index, days] of [0, 364.5, 365].entries()) {
    const path = join(folder, `log.part-00000${index + 1}.mcap`);
    await writeCellar(path, { count: 3, first: days * 86_400 });
  }
  const real = await openRecording(join(folder, "log.mcap"));
  const files = Array.from({ length: 2_500 }, () => real.info.files[0]);
  const [rest, reads] = [makeLatch(), []];
  const recording = {
    info: { ...real.info, files, messageCount: 25e6 },
    rolledUpCount: 25e6,
    async *batches(options) {
      reads.push(options);
      if (options.fromMs === undefined) await rest.opened;
      yield* real.batches(options);
    },
  };
  const opened = open(recording);
  onTestFinished(() => rest.open());
  await expect.poll(() => reads.some(({ fromMs }) => fromMs === undefined), patience).toBe(true);
  return { ...opened, rest, reads };
}

test("the plot of the last day does not wait for the rest of a year", async () => {
  const { handlers } = await year();
  const plot = await handlers.plot({ ...query, spanMs: dayMs });
  expect(plot.lines.flatMap(({ values }) => values)).toContain(364.5 * 86_400);
  expect(plot.isLoading).toBeUndefined();
});

test("the whole plot has its final span while the log loads, and adds no read", async () => {
  const { handlers, rest, reads, loaded } = await year();
  expect(await handlers.plot(query)).toMatchObject({ fromMs: startMs, isLoading: true });
  rest.open();
  await loaded();
  const plot = await handlers.plot(query);
  expect([plot.fromMs, plot.isLoading]).toEqual([startMs, undefined]);
  expect(reads).toHaveLength(5);
});

test("values that are younger than the span get all intervals", async () => {
  const { handlers, loaded } = open(await cellar(60));
  await loaded();
  const { lines } = await handlers.plot({ ...query, spanMs: dayMs });
  expect(lines[0].values).toHaveLength(60);
});

test("a log that was opened after its seam is not opened again", async () => {
  const seam = { timeMs: startMs + 10_000, isLive: () => false };
  const { log, reopen } = open(await cellar(60), { seam });
  await expect.poll(() => log.seam.all[0].lastMs, patience).toBe(startMs + 15_000);
  expect(reopen).not.toHaveBeenCalled();
});

test("a cut part asks for a repair, unless the server's own logger completes it", async () => {
  const path = await writeCellar(join(newFolder(), "log.mcap"), { count: 9 });
  truncateSync(path, statSync(path).size - 8);
  const recording = await openRecording(path);
  expect(open(recording).log.status.fileProblem).toContain("plexo repair");
  const { log, loaded } = open(recording, { isOwn: true });
  await loaded();
  expect(log.status).toEqual({});
});
