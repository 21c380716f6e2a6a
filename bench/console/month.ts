/** `plexo console log.mcap` with 30 days of 20 sensors, while a client polls the plot as a page does. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { logTopic, makeLog, readingsPerHour, sensorCount } from "../history/make-log.ts";
import type { Text } from "../results-file.ts";
import { RunningConsole, type Settings, until } from "./running-console.ts";
import { measureServe } from "./serve.ts";
import { type Row, tableOf, timeRow, titles, whole } from "./table.ts";

const hourMs = 3_600_000;
const dayMs = 24 * hourMs;
const query = { topic: logTopic, field: "celsius", bucketCount: 500 };

export async function monthOfReadings({ isQuick }: Pick<Settings, "isQuick">): Promise<Text> {
  const folder = await mkdtemp(join(tmpdir(), "plexo-bench-"));
  try {
    const path = join(folder, "log.mcap");
    const count = await makeLog({ path, days: isQuick ? 3 : 30 });
    return {
      title: titles.month,
      text: tableOf(`a log of ${whole(count)} readings`, [
        ...(await measureLog(path)),
        ...(await measureServe(path, isQuick ? 2_000 : 30_000)),
      ]),
    };
  } finally {
    await rm(folder, { recursive: true });
  }
}

async function measureLog(path: string): Promise<readonly Row[]> {
  const server = await RunningConsole.startWith(path);
  try {
    await until(async () => {
      const { pointCount } = await server.call("plot", { ...query, spanMs: dayMs });
      return pointCount >= 24 * readingsPerHour - sensorCount;
    }, 600_000);
    const dayCpuMs = server.cpuMs;
    while ((await server.call("status", {})).loadedShare !== undefined) {
      await server.call("plot", query);
      await setTimeout(1_000);
    }
    const [allCpuMs, bytes] = [server.cpuMs, server.peakResidentBytes];
    const { fromMs } = await server.call("plot", query);
    const plotCpuMs = server.cpuMs;
    const hour = await server.call("plot", {
      ...query,
      toMs: fromMs + dayMs,
      spanMs: hourMs,
      bucketCount: 2_000,
    });
    return [
      timeRow("CPU time from the command to the last day", [dayCpuMs]),
      timeRow("CPU time from the command to the whole log", [allCpuMs]),
      ["peak resident memory", `${whole(bytes / 1e6)} MB`],
      timeRow("CPU time for a plot of the whole log", [plotCpuMs - allCpuMs]),
      timeRow("CPU time for zooming into an hour of the first day", [server.cpuMs - plotCpuMs]),
      ["readings in that hour", `${whole(hour.pointCount)} of ${whole(readingsPerHour)}`],
    ];
  } finally {
    server[Symbol.dispose]();
  }
}
