/**
 * Sources and receivers of EPGM in virtual time, on a network that loses, repeats, delays and reorders
 * packets.
 *
 * EPGM_SCHEDULES is the number of schedules, EPGM_SEED the first seed.
 */
import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, test } from "vitest";
import { makeSchedule, type Schedule } from "./schedule.ts";
import { play } from "./world.ts";

const scheduleCount = Number(process.env["EPGM_SCHEDULES"] ?? 100);
const firstSeed = Number(process.env["EPGM_SEED"] ?? 1);

test(`${scheduleCount} schedules from seed ${firstSeed}: all messages arrive in order and once, or a gap is reported`, {
  tags: "long",
  timeout: 3_600_000,
}, async () => {
  await expectAllOrGaps(firstSeed, scheduleCount);
});

test("a thousand other schedules: the same", { tags: "long", timeout: 3_600_000 }, async () => {
  await expectAllOrGaps(1_000_000, 1_000);
});

async function expectAllOrGaps(first: number, count: number): Promise<void> {
  let messageCount = 0;
  for (let seed = first; seed < first + count; seed += 1) {
    messageCount += playSeed(seed).messageCount;
    // vitest gives up a worker that does not answer for a minute.
    await nextTurn();
  }
  expect(messageCount).toBeGreaterThan(count);
}

/**
 * Whether no message may be lost: the windows are large, no source vanishes, and no receiver is deaf
 * while a source closes, which does not wait long unless a receiver has asked for repairs.
 */
function isRepairable(schedule: Schedule): boolean {
  const { windowPackets, heldBytesMax, loss, senders, bursts } = schedule;
  const firstCloseMs = Math.min(...senders.map(({ closeMs }) => closeMs));
  return (
    windowPackets > 1_000 &&
    heldBytesMax > 1_000_000 &&
    loss <= 0.2 &&
    bursts.every(({ atMs, lastsMs }) => lastsMs < 80 || atMs + lastsMs <= firstCloseMs) &&
    senders.every(({ restartMs }) => restartMs === undefined)
  );
}

function playSeed(seed: number) {
  const schedule = makeSchedule(seed);
  try {
    const outcome = play(schedule);
    if (isRepairable(schedule) && outcome.gapCount > 0) {
      throw new Error(`${outcome.gapCount} gaps, though all could have been repaired`);
    }
    return outcome;
  } catch (error) {
    const command = `EPGM_SEED=${seed} EPGM_SCHEDULES=1 npx vitest run test/simulation/epgm`;
    throw new Error(`seed ${seed}: ${String(error)}\nplay it again: ${command}`, { cause: error });
  }
}
