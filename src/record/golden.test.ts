import { openRecording, repairRecording } from "plexo/record";
import { expect, test } from "vitest";
import { goldenEventsAsRead } from "../../test/support/record/golden-events.ts";
import { eventsOf, temporaryPath } from "../../test/support/recording-files.ts";

const path = "test/golden/recording-1.mcap";

test("a recording of format version 1 opens with its exact events", async () => {
  expect(await eventsOf(path)).toStrictEqual(goldenEventsAsRead);
  const { info } = await openRecording(path, { verify: true });
  expect(info).toMatchObject({ isComplete: true, messageCount: 5, lostCount: 3 });
  expect(info.programs.map(({ name }) => name)).toEqual(["Gärkeller"]);
});

test("a recording without the order of kept values gets an estimate, which a repair keeps", async () => {
  const [unordered, repaired] = ["test/golden/recording-1-unordered.mcap", await temporaryPath()];
  await repairRecording(unordered, repaired);
  for (const each of [unordered, repaired]) {
    const messages = (await eventsOf(each)).filter((event) => event.kind === "message");
    const lines = messages.map(({ key, sender, olderThan }) => `${key} ${sender} ${olderThan}`);
    expect(lines).toEqual([
      "earlier timestamp a undefined",
      "earlier timestamp b a",
      "later timestamp a undefined",
      "later timestamp b undefined",
      "after a message a undefined",
      "after a message b a",
      "after a stale message a undefined",
      "after a stale message b undefined",
      "after a snapshot a undefined",
      "after a snapshot b undefined",
    ]);
  }
});
