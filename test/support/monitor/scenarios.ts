/** What a monitor must report on each transport, on real sockets and on a simulated host. */
import { openGanglion } from "plexo";
import { expect } from "vitest";
import { sleep } from "../simulated/clock.ts";
import {
  Count,
  Door,
  observe,
  observeAt,
  observerPlexus,
  startProgram,
  Tank,
  type Transport,
  tankText,
} from "./observed.ts";

/** A program counts as running only if it is older than the monitor. */
const headStartMs = 10;

/** @param found Matches the first line of `programs`. */
export async function expectEachEventOnce(transport: Transport, found: unknown): Promise<void> {
  const { program, url } = await startProgram(transport, async (early) => {
    await early.transmit(Tank, { tank: "A", celsius: 1 });
    await early.transmit(Tank, { tank: "A", celsius: 2 });
  });
  await sleep(headStartMs);
  const { monitor, events, all, lines, programs, until } = await observeAt(url);
  await until(`snapshot ${tankText("A", 2)}`);
  await program.transmit(Tank, { tank: "B", celsius: 3 });
  await until(`message ${tankText("B", 3)}`);
  program.markStale(Tank, "A");
  await until("marked A");
  program.withdraw(Tank, "B");
  await until("withdrawn B");
  await program.transmit(Tank, { tank: "A", celsius: 4 });
  await until(`message ${tankText("A", 4)}`);
  const closedMs = Date.now();
  await program.close({ lingerMs: 10_000 });
  await until("closed A");
  await expect.poll(programs).toEqual([found, "cellar closed"]);
  await monitor.close();

  expect(lines()).toEqual([
    `snapshot ${tankText("A", 2)}`,
    `message ${tankText("B", 3)}`,
    "marked A",
    "withdrawn B",
    `message ${tankText("A", 4)}`,
    "closed A",
  ]);
  expect(all("status").at(-1)?.sinceMs).toBeGreaterThanOrEqual(closedMs);
  expect(all("loss")).toEqual([]);
  const id = all("program")[0]?.id;
  expect(new Set(all("message").map(({ sender }) => sender))).toEqual(new Set([id]));
  const type = all("type").at(-1);
  expect(type).toMatchObject({ topic: Tank.name, sender: id, kept: { hasKeys: true } });
  expect(JSON.parse(type?.schema?.text ?? "")).toHaveProperty("properties.celsius.unit", "°C");
  const times = events.map(({ timeMs }) => timeMs);
  expect(times).toEqual(times.toSorted((one, other) => one - other));
}

/** @param found Matches the only line of `programs`. */
export async function expectLateTransportToWork(
  transport: Transport,
  found: unknown,
): Promise<void> {
  const { program, url } = await startProgram(transport, async (early) => {
    await early.transmit(Door, "open");
  });
  await sleep(headStartMs);
  const { plexus, monitor, lines, programs, until } = observe(observerPlexus());
  await monitor.network.ready;
  plexus.infuse(await openGanglion(url));
  await monitor.ready;
  await until('snapshot - "open"');
  await program.ready(Count, { watchers: true, receivers: 1 });
  await program.transmit(Count, 1);
  await expect.poll(lines).toContain("message - 1");
  expect(programs()).toEqual([found]);
}
