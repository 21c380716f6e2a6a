/** Waits for the first event that stops a long-running command. */
import { timerMsMax } from "./duration.ts";

export type StopReason = "full" | "time over" | "reader gone" | "interrupted";

interface StopConditions {
  /** Stop after this time. */
  readonly forMs?: number | undefined;
  /** Resolves when the command has printed enough messages. */
  readonly full?: Promise<void>;
}

/** @throws {TransportError} (rejects) if `readerGone` rejects. */
export async function waitForStop(
  readerGone: Promise<void>,
  interruption: AbortSignal,
  { forMs, full }: StopConditions,
): Promise<StopReason> {
  let timer: NodeJS.Timeout | undefined;
  const reasons: Promise<StopReason>[] = [
    ...(full === undefined ? [] : [full.then((): StopReason => "full")]),
    readerGone.then(() => "reader gone"),
    new Promise((resolve) => {
      if (interruption.aborted) resolve("interrupted");
      interruption.addEventListener("abort", () => resolve("interrupted"), { once: true });
    }),
  ];
  if (forMs !== undefined) {
    reasons.push(
      new Promise((resolve) => {
        const wait = (leftMs: number): void => {
          if (leftMs <= timerMsMax) timer = setTimeout(resolve, leftMs, "time over");
          else timer = setTimeout(wait, timerMsMax, leftMs - timerMsMax);
        };
        wait(forMs);
      }),
    );
  }
  try {
    return await Promise.race(reasons);
  } finally {
    clearTimeout(timer);
  }
}
