import { expect, test } from "vitest";
import {
  eventsOf,
  message,
  temporaryPath,
  writeChunks,
} from "../../../test/support/recording-files.ts";

test("x", async () => {
  const p = await temporaryPath();
  const e = [message(1.123), message(2, { key: "k" })];
  await writeChunks(p, e);
  expect(await eventsOf(p)).toStrictEqual(e);
});
