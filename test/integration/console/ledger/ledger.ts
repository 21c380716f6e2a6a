/** What programs have really sent, and the comparison of every view of a console with that. */
import { readFileSync, writeFileSync } from "node:fs";
import { unzipSync } from "fflate";
import { exportTables, openRecording } from "plexo/record";
import { expect } from "vitest";
import type { RunningConsole } from "../../../support/console/running-console.ts";
import { makeFolder } from "../../../support/console/running-serve.ts";

export const topicOf = (name) => `dev.brewery.${name}.json`;
export function expectSoon(read) {
  return expect.poll(read);
}
const valuesIn = (text) => (text.match(/\b1\d{3}\.25\b/g) ?? []).map(Number);
const ascending = (one, other) => one - other;

interface Expected {
  /** The log whose export each CSV file must equal. */
  readonly log?: string;
  /** How often a logger or console has joined since the first value. Each may note what held then. */
  readonly startCount?: number;
  /** False if the console has started after the failure. */
  readonly isSameRun?: boolean;
  /** False while the clock is before some of the values, which plot and timeline then lack. */
  readonly isPlotted?: boolean;
}

export class Ledger {
  /** By type. Each value is unique, so a repeat cannot pass as a message. */
  readonly sent = { Temperature: [], SetPoint: [], Alert: [] };
  /** When the program `doomed` fell silent, and when its value of tank C turned stale. */
  failure: { silentMs: number; staleMs: number } | undefined;
  readonly #file = makeFolder();
  #count = 1_000;
  #fileCount = 0;

  next(name: keyof Ledger["sent"]): number {
    this.sent[name].push(++this.#count + 0.25);
    return this.sent[name].at(-1);
  }

  async failureIn(page: RunningConsole) {
    const { programs } = await page.call("graph", {});
    const query = { topic: topicOf("Temperature"), key: "C", limit: 1 };
    const { entries } = await page.call("values", query);
    const silentMs = programs.find(({ name }) => name === "doomed")?.silentSinceMs;
    return { silentMs, staleMs: entries[0]?.stale?.sinceMs };
  }

  async listed(page: RunningConsole, name: string) {
    const { messages } = await page.call("messages", { topic: topicOf(name), limit: 999 });
    return messages.toReversed();
  }

  /** Waits until the console has the last value of each type, and has loaded its log. */
  async arrived(page: RunningConsole): Promise<void> {
    for (const [name, sent] of Object.entries(this.sent)) {
      const listed = async () => valuesIn(JSON.stringify(await this.listed(page, name)));
      if (sent.length > 0) await expectSoon(listed).toContain(sent.at(-1));
    }
    await expectSoon(() => page.call("status", {})).not.toHaveProperty("loadedShare");
  }

  /** Waits until a console that has just started has the kept values of the network. */
  async settled(page: RunningConsole): Promise<void> {
    const query = { topic: topicOf("SetPoint"), limit: 1 };
    const current = async () => (await page.call("values", query)).entries[0];
    await expectSoon(current).toMatchObject({ exactText: String(this.sent.SetPoint.at(-1)) });
  }

  /** Does not stop at the first wrong view. */
  async compare(phase: string, page: RunningConsole, expected: Expected = {}): Promise<void> {
    const { log, startCount = 0, isPlotted = true, isSameRun = startCount === 0 } = expected;
    await this.arrived(page);
    const saved = this.#newFile("mcap");
    writeFileSync(saved, await download(page, { format: "mcap" }));
    for (const [name, sent] of Object.entries(this.sent)) {
      const check = (view, actual) => expect.soft(actual, `${phase}: ${view} of ${name}`);
      const topic = topicOf(name);
      const listed = await this.listed(page, name);
      check("Messages", valuesIn(listed.map(({ content }) => content.json).join())).toEqual(sent);

      const csv = String(await download(page, { format: "csv", topic }));
      if (log !== undefined) check("CSV against the log", csv).toBe(await this.#export(log, topic));
      for (const [view, text] of [
        ["CSV", csv],
        ["Save", await this.#export(saved, topic)],
      ]) {
        const lines = text.split("\n");
        const noted = valuesIn(lines.filter((line) => line.includes("snapshot")).join());
        const readings = valuesIn(lines.filter((line) => !line.includes("snapshot")).join());
        const repeats = noted.filter(
          (value) => noted.filter((it) => it === value).length > startCount,
        );
        check(view, readings).toEqual(sent);
        check(`snapshots in ${view}`, repeats).toEqual([]);
        check(`failures in ${view}`, text.split("silent").length - 1).toBeLessThan(2 + startCount);
      }
      const sheet = unzipSync(await download(page, { format: "xlsx", topic }))[
        "xl/worksheets/sheet1.xml"
      ];
      check("XLSX", valuesIn(Buffer.from(sheet).toString())).toEqual(valuesIn(csv));

      if (!isPlotted) continue;
      const plot = await page.call("plot", { topic, field: "v", bucketCount: 10_000 });
      const points = plot.lines.flatMap(({ values }) =>
        values.flatMap((value, at) =>
          value === null ? [] : { value, before: values[at - 1] ?? 0 },
        ),
      );
      // A kept value is drawn again after a gap, but never after a newer one.
      check("plot", [...new Set(points.map(({ value }) => value))].sort(ascending)).toEqual(sent);
      if (!plot.isKept) continue;
      check(
        "order in the plot",
        points.filter(({ value, before }) => value < before),
      ).toEqual([]);
    }
    await this.#comparePresent(phase, page, { isSameRun, isPlotted });
  }

  async #comparePresent(
    phase: string,
    page: RunningConsole,
    { isSameRun, isPlotted },
  ): Promise<void> {
    const check = (view, actual) => expect.soft(actual, `${phase}: ${view}`);
    const alert = { topic: topicOf("Alert") };
    const { entries } = await page.call("values", { ...alert, limit: 9 });
    const [row] = await page.call("rows", { rows: [alert] });
    check(
      "Values of Alert",
      entries.map(({ exactText }) => Number(exactText)),
    ).toEqual([this.sent.Alert.at(-1)]);
    check("tree", row).toMatchObject({ text: entries[0]?.text, tone: "value" });
    for (const [name, sent] of Object.entries(this.sent)) {
      const { messageCount } = await page.call("type", { topic: topicOf(name) });
      check(`count of ${name}`, messageCount).toBe(sent.length);
    }
    if (isSameRun)
      check("the time of the failure", await this.failureIn(page)).toEqual(this.failure);
    if (!isPlotted) return;
    const { marks } = await page.call("timeline", { bucketCount: 10 });
    check(
      "timeline",
      marks.filter(({ isWarning }) => isWarning).map(({ text }) => text),
    ).toEqual(["doomed fell silent"]);
  }

  async #export(recordingPath: string, topic: string): Promise<string> {
    await using recording = await openRecording(recordingPath);
    const path = this.#newFile("csv");
    await exportTables(recording, { path, topics: [topic], timeZone: "UTC" });
    return readFileSync(path, "utf8");
  }

  #newFile(extension: string): string {
    return this.#file(`${++this.#fileCount}.${extension}`);
  }
}

async function download({ origin, token }: RunningConsole, request: object): Promise<Buffer> {
  const response = await fetch(`${origin}/download`, {
    method: "POST",
    headers: { authorization: `Bearer ${token}` },
    body: JSON.stringify({ timeZone: "UTC", ...request }),
  });
  if (!response.ok) throw new Error(await response.text());
  return Buffer.from(await response.arrayBuffer());
}
