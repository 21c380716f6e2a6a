import { existsSync, readFileSync } from "node:fs";
import { openRecording } from "plexo/record";
import { expect, test } from "vitest";
import { batchLines, writeBatch } from "../../../test/support/console/batch.ts";
import { openHistory, startMs, topic } from "../../../test/support/console/events.ts";
import { trustedReader } from "../../core/rights.ts";
import { Downloads } from "./downloads.ts";

const downloadsOf = (source) =>
  new Downloads({ withSource: (_request, _signal, write) => write(source) });
const downloadsOfHistory = (history, toMs) =>
  downloadsOf({ span: { fromMs: startMs, toMs }, events: () => history.events(startMs, toMs) });

test("a third download is refused; a cancelled or failed one frees its slot and its file", async () => {
  const { history, send } = openHistory();
  send(0, 1);
  const downloads = downloadsOfHistory(history, startMs);
  const paths: string[] = [];
  const run = (signal = new AbortController().signal) =>
    downloads.run({ format: "mcap" }, trustedReader, signal, ({ path }) => {
      if (existsSync(path)) paths.push(path);
      return Promise.reject(new Error("disconnected"));
    });
  await Promise.all([
    expect(run()).rejects.toThrow("disconnected"),
    expect(run(AbortSignal.abort(new Error("cancelled")))).rejects.toThrow("cancelled"),
    expect(run()).rejects.toMatchObject({ status: 429 }),
  ]);
  await expect(run()).rejects.toThrow("disconnected");
  expect(paths.map((path) => existsSync(path))).toEqual([false, false]);
});

test("a plot of days is read from rollups, which give the same rows", {
  tags: "long",
}, async () => {
  await using recording = await openRecording(await writeBatch(4, 15));
  let skippedCount = 0;
  const rowsOf = async (usesRollups: boolean): Promise<string[]> => {
    const downloads = downloadsOf({
      span: { fromMs: recording.info.firstMs, toMs: recording.info.lastMs },
      async *events(topics, plot) {
        skippedCount = 0;
        const rollups = usesRollups ? plot?.rollups : undefined;
        for await (const event of recording.events({ topics, rollups })) {
          if (event.kind === "message") skippedCount += event.skipped?.count ?? 0;
          yield event;
        }
      },
    });
    let text = "";
    const request = { format: "csv", lines: batchLines, timeZone: "Asia/Tokyo" };
    await downloads.run(request, trustedReader, new AbortController().signal, ({ path }) => {
      text = readFileSync(path, "utf8");
      return Promise.resolve();
    });
    return text.trim().split("\r\n");
  };
  const rows = await rowsOf(true);
  expect(skippedCount).toBeGreaterThan(10_000);
  expect(rows).toHaveLength(1 + 4 * 96);
  expect(rows[1 + 2 * 96]).toBe("2026-03-03 21:00:00.000,,12,1,10.71");
  expect(rows).toEqual(await rowsOf(false));
});

/** The first cells of the live plot's table, in intervals of one second. */
async function liveCellsOf({ history }: ReturnType<typeof openHistory>, count: number) {
  const downloads = downloadsOfHistory(history, startMs + 200_000);
  let rows: string[] = [];
  const request = { format: "csv", lines: [{ topic, field: "x", name: "x" }], timeZone: "UTC" };
  await downloads.run(request, trustedReader, new AbortController().signal, ({ path }) => {
    rows = readFileSync(path, "utf8").split("\r\n");
    return Promise.resolve();
  });
  return rows
    .slice(1, 1 + count)
    .map((row) => row.split(",")[1])
    .join();
}

test.for(["A", undefined])(
  "late readings with key %s are in the rows of their send times",
  async (key) => {
    const live = openHistory();
    live.send(0, { x: 0 }, { key });
    if (key !== undefined) {
      live.status(1_000, "connection-lost", { key });
      live.status(4_000, "fresh", { key });
    }
    for (const x of [1, 2, 3]) live.send(4_000, { x }, { key, ageMs: 4_000 - 1_000 * x });
    live.send(4_000, { x: 4 }, { key });
    expect(await liveCellsOf(live, 5)).toBe("0,1,2,3,4");
  },
);

test("a reading that was overtaken is not joined to later ones", async () => {
  const live = openHistory();
  live.send(0, { x: 1 });
  live.send(2_000, { x: 1 });
  live.send(2_500, { x: 9 }, { ageMs: 1_500 });
  live.send(4_000, { x: 1 });
  expect(await liveCellsOf(live, 5)).toBe("1,9,1,1,1");
});

test.for([
  [5, "5,,,,5"],
  [true, "1,1,,,1"],
])("a null between two readings of %s begins a gap", async ([x, cells]) => {
  const live = openHistory();
  live.send(0, { x });
  live.send(2_000, { x: null });
  live.send(4_000, { x });
  expect(await liveCellsOf(live, 5)).toBe(cells);
});
