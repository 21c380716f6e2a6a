/** A client whose wall clock jumps ahead of its monotonic clock, as after sleep. */
import { connect } from "plexo/client";
import { expect, onTestFinished, test, vi } from "vitest";
import { WebSocket } from "ws";
import { Celsius, startServer } from "./wire.ts";

const hourMs = 3_600_000;

test.each([
  ["a page", 8],
  ["Node", 0],
])("after a jump of 8 hours, a queued value of %s is %i hours old", async (runtime, hours) => {
  const { url, plexus } = await startServer();
  const state = plexus.state(Celsius);
  if (runtime === "a page") vi.stubGlobal("process", {}).stubGlobal("location", new URL(url));
  vi.stubGlobal("WebSocket", WebSocket);
  const client = connect(url);
  vi.unstubAllGlobals();
  onTestFinished(() => client.close());
  void client.transmit(Celsius, { tank: "A", value: 1 });
  const { now } = Date;
  const clock = vi.spyOn(Date, "now").mockImplementation(() => now() + 8 * hourMs);
  onTestFinished(() => clock.mockRestore());
  void client.transmit(Celsius, { tank: "B", value: 2 });
  const ages = () => Array.from(state.entries(), ({ ageMs }) => Math.round(Number(ageMs) / hourMs));
  await expect.poll(ages).toHaveLength(2);
  expect(ages()).toEqual([hours, 0]);
});
