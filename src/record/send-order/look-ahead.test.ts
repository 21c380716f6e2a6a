import { expect, onTestFinished, test, vi } from "vitest";
import { message } from "../../../test/support/recording-files.ts";
import * as lateReader from "./late-reader.ts";
import { SendOrder } from "./send-order.ts";

function lateOf(sequence: number, byteCount: number) {
  const event = message(sequence, { payload: new Uint8Array(0) });
  const payload = new Uint8Array(byteCount - lateReader.bytesOf({ event }));
  return { event: { ...event, payload }, sentMs: event.timeMs, pass: 0, recordedPass: 0 };
}

test("after each drain, send order reads exactly half a window ahead", async () => {
  const half = lateReader.windowBytes / 2;
  const spy = vi.spyOn(lateReader, "lateWindowsOf").mockImplementation(async function* () {
    for (const [sequence, byteCount] of [half, half - 1, half, half, half - 1, half].entries())
      yield await Promise.resolve([lateOf(sequence, byteCount)]);
  });
  onTestFinished(() => spy.mockRestore());
  const info = { topics: [], programs: [] };
  const order = new SendOrder([], info, { fromMs: 0, toMs: Infinity }, () => true);
  const batches = [];
  for await (const batch of order.finish())
    if (batch.length > 0) batches.push(batch.map(({ sequence }) => sequence));
  expect(batches).toEqual([[0], [1, 2], [3], [4, 5]]);
});
