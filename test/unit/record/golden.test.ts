import { openRecording } from "plexo/record";
import { expect, test } from "vitest";
import { goldenEvents } from "../../support/record/golden-events.ts";
import { eventsOf } from "../../support/recording-files.ts";

const path = "test/golden/recording-1.mcap";

test("a recording of format version 1 opens with its exact events", async () => {
  expect(await eventsOf(path)).toStrictEqual(goldenEvents);
  const { info } = await openRecording(path, { verify: true });
  expect(info).toMatchObject({ isComplete: true, messageCount: 5, lostCount: 3 });
  expect(info.programs.map(({ name }) => name)).toEqual(["Gärkeller"]);
});
