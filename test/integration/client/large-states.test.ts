/** The work that a state with many keys causes, in a plexus, in a client and in its server. */
import { expect, onTestFinished, test, vi } from "vitest";
import { serve, Temperature, visit } from "./site.ts";

async function siteWith(keyCount: number) {
  const site = await serve();
  for (let index = 0; index < keyCount; index++)
    await site.plexus.transmit(Temperature, { tank: `tank${index}`, celsius: index });
  return site;
}

test.each(["plexus", "client"])("a snapshot in a %s reads only the changed keys", async (kind) => {
  const site = await siteWith(600);
  const tanks = (kind === "plexus" ? site.plexus : (await visit(site)).client).state(Temperature);
  await tanks.ready;
  await expect.poll(() => tanks.getSnapshot().entry("tank0")?.senderName).toBe("server");
  const current = vi.spyOn(tanks.source, "current");
  await site.plexus.transmit(Temperature, { tank: "tank7", celsius: -1 });
  await site.plexus.transmit(Temperature, { tank: "new", celsius: -2 });
  site.plexus.markStale(Temperature, "tank8");
  site.plexus.withdraw(Temperature, "tank9");
  await expect.poll(() => tanks.getSnapshot().entry("tank9")).toBeUndefined();
  const { entries } = tanks.getSnapshot();
  expect(new Set(current.mock.calls.flat())).toEqual(new Set(["tank7", "new", "tank8", "tank9"]));
  expect(entries).toEqual([...tanks.keys()].sort().map((key) => tanks.entry(key)));
});

test("a reloaded page is ready only when it has all keys, and the server writes each once", async () => {
  const keyCount = 6_000;
  const site = await siteWith(keyCount);
  const first = await visit(site);
  await first.client.state(Temperature).ready;
  await first.client.close();
  await expect.poll(() => site.clients.clients).toEqual([]);

  const { client } = await visit(site);
  const stringify = vi.spyOn(JSON, "stringify");
  onTestFinished(() => stringify.mockRestore());
  const tanks = client.state(Temperature);
  expect(await tanks.ready).toMatchObject({ isComplete: true });
  expect(tanks.size).toBe(keyCount);
  const headers = stringify.mock.calls.filter(([value]) => value?.key?.startsWith("tank"));
  expect(headers.length).toBe(keyCount);
});
