/** Goodbye: a sender that closes right after it began waits until its last words can be heard. */
import { systemClock } from "../../io/clock.ts";

/** Joining a group or connecting takes less; an address that does not answer is not waited for. */
const patienceMs = 500;
const stepMs = 10;

interface Leaving {
  readonly canSayGoodbye: boolean;
  close(): void;
}

/** Closes it as soon as it can say goodbye, at `endsMs` at the latest. */
export async function closeSoon(leaving: Leaving, endsMs: number): Promise<void> {
  const untilMs = Math.min(endsMs, systemClock.nowMs() + patienceMs);
  while (!leaving.canSayGoodbye && systemClock.nowMs() < untilMs) {
    await new Promise<void>((resolve) => systemClock.startTimer(stepMs, resolve));
  }
  leaving.close();
}
