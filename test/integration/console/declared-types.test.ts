/** The plots, earlier values and forms of `plexo serve --types` follow the declared types. */
import { writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { pathToFileURL } from "node:url";
import { Neuron, openGanglion, Plexus } from "plexo";
import { connect } from "plexo/client";
import { jsonCodec } from "plexo/json";
import { expect, onTestFinished, test } from "vitest";
import * as z from "zod";
import { makeFolder, startServe } from "../../support/console/running-serve.ts";
import { needs } from "../../support/platform.ts";

const staleAfterMs = 50;

/** As a sender has it, without the server's limits. */
function typeOf(name: string, unit = "°C") {
  const codec = jsonCodec(z.object({ tank: z.string(), value: z.number().meta({ unit }) }));
  return new Neuron(name, "dev.brewery", codec, { keep: "tank" });
}
const [Level, Heat, HeatInFahrenheit] = [typeOf("Level"), typeOf("Heat"), typeOf("Heat", "°F")];

async function serve(file = makeFolder()) {
  const urlOf = (name: string) =>
    JSON.stringify(pathToFileURL(createRequire(import.meta.url).resolve(name)));
  writeFileSync(
    file("types.mjs"),
    `import { Neuron } from ${urlOf("plexo")};
    import { jsonCodec } from ${urlOf("plexo/json")};
    import * as z from ${urlOf("zod")};
    const codec = jsonCodec(z.object({ tank: z.string(), value: z.number().max(30).meta({ unit: "°C" }) }));
    export const Heat = new Neuron("Heat", "dev.brewery", codec, { keep: "tank" });
    export const Setpoint = new Neuron("Setpoint", "dev.brewery", codec, { keep: "tank", durable: true });
    export const Level = new Neuron("Level", "dev.brewery", codec, { keep: "tank", staleAfterMs: ${staleAfterMs} });`,
  );
  const files = ["--types", file("types.mjs"), "--store", file("store"), "--log", file("log.mcap")];
  const served = await startServe(["pubsub://127.0.0.1:0", ...files, "--max-size", "1GB"]);
  const { call, socketUrl, token } = served;
  const cardOf = async ({ name: topic }: Neuron, key: string, atMs?: number) =>
    (await call("values", { topic, key, atMs, limit: 1 })).entries[0];
  const linesOf = async ({ name: topic }: Neuron, key: string, toMs?: number) =>
    (await call("plot", { topic, key, toMs, field: "value", bucketCount: 4_000 })).lines;
  return {
    ...served,
    cardOf,
    linesOf,
    join: async () => {
      const program = new Plexus({ ganglia: [await openGanglion(socketUrl, { token })] });
      onTestFinished(() => program.close({ lingerMs: 0 }));
      return program;
    },
    /** Resolves with a moment at which the console had the value for longer than the limit. */
    send: async (
      program: Pick<Plexus, "transmit">,
      type: typeof Heat,
      tank: string,
      value: number,
    ): Promise<number> => {
      await program.transmit(type, { tank, value });
      await expect.poll(() => cardOf(type, tank)).toMatchObject({ text: `${value}` });
      const atMs = (await cardOf(type, tank)).timeMs + 2 * staleAfterMs;
      await expect.poll(async () => (await call("status", {})).nowMs).toBeGreaterThan(atMs + 10);
      return atMs;
    },
    expectStale: async (type: Neuron, key: string, reason: string, atMs?: number) => {
      await expect.poll(() => cardOf(type, key, atMs)).toMatchObject({ stale: { reason } });
      await expect
        .poll(async () => (await linesOf(type, key, atMs)).at(-1))
        .toMatchObject({ isHeld: false, stale: { reason } });
      const [row] = await call("rows", { rows: [{ topic: type.name, key }], atMs });
      expect([row.tone, row.spark.at(-1)]).toEqual(["stale", null]);
    },
  };
}

test("cards, rows and plots agree now, at an earlier moment, and after a restart", async () => {
  needs("POSIX signals");
  const file = makeFolder();
  const first = await serve(file);
  const [program, other] = [await first.join(), await first.join()];
  const cases = [
    [program, Level, "A", 12, "expired"],
    [program, Heat, "B", 120, "unreadable"],
    [other, HeatInFahrenheit, "C", 20, "mismatch"],
  ] as const;
  const freshMs = await first.send(program, Heat, "C", 5);
  const moments: number[] = [];
  for (const [sender, type, key, value, reason] of cases) {
    moments.push(await first.send(sender, type, key, value));
    await first.expectStale(type, key, reason);
    await first.send(sender, type, key, 13);
  }
  const expectPast = async ({ expectStale, cardOf, linesOf }: typeof first) => {
    for (const [index, [, type, key, , reason]] of cases.entries())
      await expectStale(type, key, reason, moments[index]);
    expect(await cardOf(Heat, "C", freshMs)).not.toHaveProperty("stale");
    expect((await linesOf(Heat, "C", moments[2]))[0].stale.reason).toBe("replaced");
    expect((await linesOf(Heat, "B", moments[2]))[0].values).toEqual([120, 13]);
    const [{ times, values }] = await linesOf(Level, "A", moments[2]);
    expect(values).toEqual([12, null, 13, null]);
    expect(times[1] - times[0]).toBeCloseTo(staleAfterMs);
  };
  await expectPast(first);
  first.command.child.kill("SIGTERM");
  await first.command.exitCode;
  await expectPast(await serve(file));
});

test("a restored value keeps its line, and its unit is not taken for a subscriber's", async () => {
  needs("POSIX signals");
  const file = makeFolder();
  const first = await serve(file);
  const Foam = typeOf("Foam");
  let heldMs = 0;
  for (const [type, key] of [
    [Heat, "A"],
    [HeatInFahrenheit, "B"],
    [Foam, "A"],
  ] as const) {
    const client = connect(first.socketUrl, { token: first.token });
    onTestFinished(() => client.close());
    heldMs = await first.send(client, type, key, 12);
    await expect.poll(async () => JSON.stringify(await first.json("/topics"))).toContain(type.name);
    await client.close();
  }
  first.command.child.kill("SIGTERM");
  await first.command.exitCode;
  const { origin, token, json, linesOf, join, send, cardOf } = await serve(file);
  const restored = { stale: { reason: "restored" } };
  await expect.poll(() => json(`/state/${Foam.name}/A`)).toMatchObject(restored);
  await expect.poll(() => linesOf(Foam, "A")).toMatchObject([restored]);
  await expect.poll(async () => (await linesOf(Foam, "A"))[0].times[0]).toBeLessThan(heldMs);
  expect.soft((await linesOf(Foam, "A"))[0].times.at(-1)).toBeGreaterThan(heldMs);
  expect(JSON.stringify(await json("/topics"))).toContain(Foam.name);
  // Only the restored value says what a sender without a schema means.
  await send(
    await join(),
    new Neuron("Foam", "dev.brewery", jsonCodec(), { keep: "tank" }),
    "B",
    3,
  );
  expect(await cardOf(Foam, "B")).toMatchObject({ unit: "°C" });
  const post = async ({ name }: Neuron, value: unknown) => {
    const headers = { authorization: `Bearer ${token}`, "content-type": "application/json" };
    const body = JSON.stringify({ tank: "A", value });
    return (await fetch(`${origin}/topics/${name}`, { method: "POST", headers, body })).status;
  };
  expect([await post(Foam, "high"), await post(Heat, 5)]).toEqual([422, 202]);
});

test("a plot ends like its card when only a subscriber limits the age", async () => {
  const { join, send, expectStale } = await serve();
  const Foam = typeOf("Foam");
  const Limited = new Neuron("Foam", "dev.brewery", Foam.codec, { keep: "tank", staleAfterMs });
  (await join()).state(Limited);
  await send(await join(), Foam, "A", 12);
  await expectStale(Foam, "A", "expired");
});

test("the form does not start from a withdrawn value in another unit", async () => {
  const { join, send, cardOf, call } = await serve();
  const program = await join();
  await send(program, HeatInFahrenheit, "A", 20);
  program.withdraw(HeatInFahrenheit, "A");
  await expect.poll(() => cardOf(Heat, "A")).toBeUndefined();
  const example = async () => JSON.parse((await call("type", { topic: Heat.name })).example);
  expect(await example()).toMatchObject({ value: 0 });
  await send(await join(), Heat, "A", 12);
  expect(await example()).toMatchObject({ value: 12 });
});

test("a declared durable value can be changed, unless it has another unit", async () => {
  const { join, send, call } = await serve();
  await send(await join(), typeOf("Setpoint"), "A", 12);
  await send(await join(), typeOf("Setpoint", "°F"), "B", 20);
  const editable = async () => {
    const query = { search: "", onlyProblems: false, limit: 9, selected: [] };
    return (await call("overview", query)).cards.map(({ rows }) => "durableJson" in rows[0]);
  };
  await expect.poll(editable).toEqual([true, false]);
});
