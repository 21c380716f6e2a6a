import { existsSync } from "node:fs";
import { expect, test } from "vitest";
import { openHistory, startMs } from "../../../test/support/console/events.ts";
import { Downloads } from "./downloads.ts";

test("a third download is refused; a cancelled or failed one frees its slot and its file", async () => {
  const { history, send } = openHistory();
  send(0, 1);
  const downloads = new Downloads({
    span: () => ({ fromMs: startMs, toMs: startMs }),
    events: ({ fromMs, toMs }) => history.events(fromMs, toMs),
  });
  const paths: string[] = [];
  const run = (signal = new AbortController().signal) =>
    downloads.run({ format: "mcap" }, signal, ({ path }) => {
      if (existsSync(path)) paths.push(path);
      return Promise.reject(new Error("disconnected"));
    });
  await Promise.all([
    expect(run()).rejects.toThrow("disconnected"),
    expect(run(AbortSignal.abort(new Error("cancelled")))).rejects.toThrow("cancelled"),
    expect(run()).rejects.toMatchObject({ status: 429 }),
  ]);
  await expect(run()).rejects.toThrow("disconnected");
  expect(paths.map((path) => existsSync(path))).toEqual([false, false]);
});
