/** The ages of values whose messages have waited in a stream during the reader's outage. */
import { expect, onTestFinished, test } from "vitest";
import { jsonCodec } from "../../codec/json.ts";
import { Impulse } from "../../core/impulse.ts";
import { textOfOrigin } from "../../core/impulse-id.ts";
import { Neuron } from "../../core/neuron.ts";
import { systemClock } from "../../io/clock.ts";
import { Plexus } from "../plexus.ts";

const hourMs = 3_600_000;
const Level = new Neuron("Level", "dev.brewery", jsonCodec(), { keep: true, staleAfterMs: hourMs });
const label = { originHigh: 1, originLow: 2, sequence: 0, hops: 0 };
const from = textOfOrigin(label);

/** Delivers a message with these apparent ages. Its sender then sends a heartbeat, but no snapshot. */
async function receiveMissed(streamHours, versionHours) {
  const plexus = new Plexus();
  onTestFinished(() => plexus.close());
  const state = plexus.state(Level);
  await state.ready;
  const { kept, router } = plexus.internals.control.services;
  const impulse = Impulse.ofBytes(Level, new TextEncoder().encode("2"), undefined, label, {
    version: (Date.now() - versionHours * hourMs) * 1_000,
    missedAtMs: systemClock.nowMs() - streamHours * hourMs,
  });
  kept.takeMessage(2, impulse);
  router.driverOf(Level.name).act((protocol, nowMs) => {
    const heartbeat = { from, latest: 0, intervalMs: 1_000 };
    protocol.subscriberOf(Level.name).handleHeartbeat(heartbeat, nowMs);
  });
  const shown = () => {
    const [{ ageMs, stale }] = state.entries();
    return [Math.round(ageMs / hourMs), stale?.reason];
  };
  return { kept, shown };
}

test("a missed reading expires without a snapshot from its sender", async () => {
  const { shown } = await receiveMissed(2, 2);
  expect(shown()).toEqual([2, "expired"]);
});

test.each([
  ["server", 2, 0],
  ["sender", 0, 2],
])("a missed reading does not age because its %s's clock is behind", async (_, stream, version) => {
  const { shown } = await receiveMissed(stream, version);
  expect(shown()).toEqual([0, undefined]);
});

test("a snapshot can show that a missed reading is older than the clocks say", async () => {
  const { kept, shown } = await receiveMissed(0, 0);
  kept.snapshotReceived(Level.name, from, [{ sequence: 0, ageMs: 2 * hourMs }]);
  expect(shown()).toEqual([2, "expired"]);
});
