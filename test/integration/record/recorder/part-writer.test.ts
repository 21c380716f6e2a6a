import { expect, test } from "vitest";
import { createRecorder } from "../../../../src/record/recorder/recorder.ts";
import { eventsOf, message, temporaryPath } from "../../../support/recording-files.ts";

test("a withdrawal between two saves reaches the reader of all parts", async () => {
  const path = await temporaryPath();
  const recorder = await createRecorder({ path, lastMs: 1_000 });
  const nowMs = Date.now();
  const valueAt = (offsetMs, key) => message(0, { timeMs: nowMs + offsetMs, key });
  for (const key of ["gone", "stays"]) await recorder.write(valueAt(0, key));
  await recorder.save();
  const { timeMs, topic, key, sender } = valueAt(3_600_000, "gone");
  await recorder.write({
    kind: "status",
    timeMs,
    topic,
    key,
    sender,
    status: "withdrawn",
    sinceMs: undefined,
  });
  await recorder.write(valueAt(7_200_000, "new"));
  await recorder.save();
  await recorder.close();
  const statuses = (await eventsOf(path)).filter(({ status }) => status === "withdrawn");
  expect(statuses).toMatchObject([{ key: "gone", status: "withdrawn" }]);
});
