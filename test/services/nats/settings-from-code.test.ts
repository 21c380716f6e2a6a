/** A server's own code writes settings that replicas share. */
import { Neuron } from "plexo";
import { jsonCodec } from "plexo/json";
import { expect, test } from "vitest";
import { makeLatch } from "../../../src/util/waiting/latch.ts";
import { expectAll, startProgram, startReplica, startStream, Target } from "./settings-site.ts";

test("another replica can delete a setting, and a deploy leaves the others fresh", async () => {
  const { url } = await startStream();
  const [one, two] = [await startReplica(url), await startReplica(url)];
  for (const tank of ["A", "B"]) await one.clientServer.transmit(Target, { tank, degrees: 12 });
  expect(await two.clientServer.withdraw(Target, "B")).toBe(true);
  await expectAll([one.page.state(Target), two.page.state(Target)], { A: 12 });

  // Closing waits for a write that has begun.
  const writing = one.clientServer.transmit(Target, { tank: "C", degrees: 4 });
  await Promise.all([writing, one.plexus.close({ lingerMs: 60_000 }), two.plexus.close()]);
  await expectAll([(await startReplica(url)).page.state(Target)], { A: 12, C: 4 });
  expect([...one.incidents, ...two.incidents]).toEqual([]);
});

test("a server's plexus.transmit saves settings, which outlast that server", async () => {
  const { url } = await startStream();
  const [one, two] = [await startReplica(url), await startReplica(url)];
  for (const tank of ["A", "B"]) await one.plexus.transmit(one.type, { tank, degrees: 12 });
  await expectAll([two.page.state(Target)], { A: 12, B: 12 });
  expect([...one.incidents, ...two.incidents]).toEqual([]);

  await one.plexus.close();
  await expectAll([two.page.state(Target)], { A: 12, B: 12 });
});

test("a deletion that leaves a program's own value causes an incident", async () => {
  const { url } = await startStream();
  const [replica, program] = [await startReplica(url), await startProgram(url)];
  await program.plexus.transmit(program.type, { tank: "A", degrees: 12 });
  await expectAll([replica.page.state(Target)], { A: 12 });
  await replica.clientServer.withdraw(Target, "A");
  await expect.poll(() => replica.incidents.join()).toContain("must itself withdraw");
});

test("a job that is running when its plexus closes can save a setting", async () => {
  const { url } = await startStream();
  const { plexus, clientServer } = await startReplica(`${url}&service=cellar`);
  const Chill = new Neuron("Chill", "dev.brewery", jsonCodec());
  const [started, closing] = [makeLatch(), makeLatch()];
  await plexus.react(Chill, async (target) => {
    started.open();
    await closing.opened;
    await clientServer.close();
    await clientServer.transmit(Target, target);
  }).ready;
  await plexus.transmit(Chill, { tank: "A", degrees: 4 });
  await started.opened;
  const closed = plexus.close({ lingerMs: 60_000 });
  closing.open();
  await closed;
  await expectAll([(await startReplica(url)).page.state(Target)], { A: 4 });
});
