/** Records a sender in another process, and measures this process. */
import { fork } from "node:child_process";
import { once } from "node:events";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { openGanglion, Plexus } from "plexo";
import { openRecording, record } from "plexo/record";

/** What writing some messages has cost. */
export interface Cost {
  readonly messageCount: number;
  readonly cpuMs: number;
  readonly byteCount: number;
}

export interface Load extends Cost {
  readonly durationMs: number;
  readonly sentCount: number;
  /** As the file states it. */
  readonly lostCount: number;
  /** The resident memory, four times a second. */
  readonly memoryBytes: readonly number[];
}

/** Of all threads. */
export function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1_000;
}

export async function recordLoad(path: string, durationMs: number): Promise<Load> {
  const sender = fork(new URL("end.js", import.meta.url), [String(durationMs)]);
  const ended = new AbortController();
  sender.on("exit", () => ended.abort());
  const reply = async (): Promise<string> =>
    String(
      await once(sender, "message", { signal: ended.signal }).then(([first]: unknown[]) => first),
    );
  const plexus = new Plexus({ watches: "messages", visibility: "hidden" });
  try {
    const host = await reply();
    const recorder = await record(plexus, { path });
    const memoryBytes: number[] = [];
    const sampler = setInterval(() => memoryBytes.push(process.memoryUsage.rss()), 250).unref();
    const startCpuMs = cpuMs();
    plexus.infuse(await openGanglion(`pubsub://?peers=${host}`));
    const sentCount = Number(await reply());
    clearInterval(sampler);
    // The rest is in the sockets' buffers.
    for (let before = -1; before < recorder.status.messageCount; await sleep(1_500)) {
      before = recorder.status.messageCount;
      if (before === sentCount) break;
    }
    await recorder.close();
    const spentMs = cpuMs() - startCpuMs;
    const recording = await openRecording(path);
    await recording.close();
    const { messageCount, lostCount, byteCount } = recording.info;
    return {
      messageCount,
      lostCount,
      byteCount,
      sentCount,
      durationMs,
      memoryBytes,
      cpuMs: spentMs,
    };
  } finally {
    await plexus.close();
    sender.kill("SIGKILL");
  }
}
