/** A client's messages in the recording of another program. */
import { openGanglion, Plexus } from "plexo";
import { Monitor } from "plexo/monitor";
import { WebSocketServerGanglion } from "plexo/websocket/server";
import { expect, test } from "vitest";
import { Note, reading, startServer, Target } from "./wire.ts";

test("a backlog keeps its ages, although no live message or heartbeat follows it", async () => {
  const { plexus, server, url, connect } = await startServer();
  plexus.infuse(new WebSocketServerGanglion({ server }));
  await using office = new Plexus({ ganglia: [await openGanglion(url)], lingerMs: 50 });
  const [minutes, programs] = [[], []];
  await using monitor = new Monitor(office, {
    topics: [Note.name],
    measuresAges: true,
    onEvent: ({ kind, name, ageMs = 0 }) => {
      if (kind === "program") programs.push(name);
      if (kind === "message") minutes.push(Math.round(ageMs / 60_000));
    },
  });
  await monitor.ready;
  await office.flush();
  const sensor = await connect();
  // The client joins by another topic, so that the test need not rely on a prompt description.
  await sensor.publish(sensor.declare(Target), reading("A", 1));
  await expect.poll(() => programs).toContain("client");
  const type = sensor.declare(Note);
  for (const ageMs of [1_200_000, 600_000]) await sensor.publish(type, "1", { ageMs });
  await expect.poll(() => minutes).toHaveLength(2);
  expect(minutes).toEqual([20, 10]);
});
