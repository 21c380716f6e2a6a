import { expect, test } from "vitest";
import { History } from "../../../src/server/console/history/index.ts";
import { ConsoleRecorder } from "../../../src/server/console/recorder.ts";
import { keptByTank, topic } from "../../support/console/events.ts";
import { newFolder, readRecording } from "../../support/console/recordings.ts";

test("a value is recorded if its type is described as kept only after the start", async () => {
  const history = new History();
  const options = { folder: newFolder(), bytesMax: 2 ** 20, onEnd: () => {} };
  const recorder = new ConsoleRecorder(
    () => history,
    () => Date.now(),
    options,
  );
  const from = { topic, sender: "a", timeMs: Date.now() };
  const unknown = { key: undefined, sequence: undefined, sentAtMs: undefined };
  history.add({ kind: "message", ...from, ...unknown, payload: Buffer.from("7"), role: "message" });
  const { path } = await recorder.commands.startRecording({});
  const kept = { ...keptByTank, hasKeys: false };
  const type = { kind: "type", ...from, kept, schema: undefined, answerTopic: undefined } as const;
  history.add(type);
  recorder.add(type);
  await recorder.stop();
  expect((await readRecording(path)).values).toEqual([7]);
});
