/** A client's messages in the recording of another program. */
import { Neuron, openGanglion, Plexus } from "plexo";
import { Monitor } from "plexo/monitor";
import { fileStore } from "plexo/store";
import { WebSocketServerGanglion } from "plexo/websocket/server";
import { expect, onTestFinished, test, vi } from "vitest";
import { Logger } from "../../../src/record/catch-up/logger.ts";
import { settingsOf } from "../../../src/record/recorder/options.ts";
import { openRecorder } from "../../../src/record/recorder/recorder.ts";
import { makeFolder } from "../../support/console/running-serve.ts";
import { brewery, Celsius, Note, reading, startServer, Target } from "./wire.ts";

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

test.each(["live", "from the history"])(
  "a durable value that has waited at its client keeps its age when it arrives %s",
  async (way) => {
    const options = { keep: "tank", durable: true, historyMs: 300_000 };
    const Setpoint = new Neuron("Setpoint", brewery, Celsius.codec, options);
    const pathOf = makeFolder();
    const { plexus, server, url, connect } = await startServer(
      { types: [Setpoint] },
      { store: fileStore(pathOf("state")) },
    );
    plexus.infuse(new WebSocketServerGanglion({ server }));
    await using office = new Plexus({ lingerMs: 50 });
    const minutes = [];
    const logger = new Logger(office, {
      topics: [Setpoint.name],
      waitsForDisk: false,
      onWarning: () => {},
      onEvent: ({ role, sequence, ageMs = 0 }) => {
        if (role === "message") minutes[sequence] = Math.round(ageMs / 60_000);
      },
    });
    const recorder = await openRecorder(settingsOf({ path: pathOf("office.mcap") }), () =>
      logger.close(),
    );
    onTestFinished(() => recorder.close());
    await logger.start(recorder);
    const connectOffice = async () => {
      office.infuse(await openGanglion(url));
      await logger.monitor.ready;
    };

    if (way === "live") await connectOffice();
    const page = await connect();
    const type = page.declare(Setpoint, { isDurable: true });
    // The second is older than the log and than `historyMs`, which must not hide it or the first.
    for (const ageMs of [0, 600_000, 0]) await page.publish(type, reading("A", 1), { ageMs });
    if (way !== "live") await connectOffice();
    await expect.poll(() => Object.keys(minutes)).toHaveLength(3);
    expect(minutes).toEqual([0, 10, 0]);
  },
);

test("a program whose clock is set back just after its description is not taken for a backlog", async () => {
  const { plexus, server, url } = await startServer({}, { name: "controller", timestamps: true });
  plexus.infuse(new WebSocketServerGanglion({ server }));
  await using office = new Plexus({ ganglia: [await openGanglion(url)], lingerMs: 50 });
  const [minutes, programs] = [[], []];
  await using monitor = new Monitor(office, {
    topics: [Celsius.name],
    measuresAges: true,
    onEvent: ({ kind, name, role, ageMs = 0 }) => {
      if (kind === "program") programs.push(name);
      if (role === "message") minutes.push(Math.round(ageMs / 60_000));
    },
  });
  await monitor.ready;
  await expect.poll(() => programs).toContain("controller");
  const clock = vi.spyOn(Date, "now").mockReturnValue(Date.now() - 60_000);
  const Plain = new Neuron(Celsius.typeName, brewery, Celsius.codec);
  const sending = plexus.transmit(Plain, { tank: "A", value: 1 });
  clock.mockRestore();
  await sending;
  await expect.poll(() => minutes).toHaveLength(1);
  expect(minutes).toEqual([0]);
});
