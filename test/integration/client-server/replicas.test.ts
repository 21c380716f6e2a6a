/** HTTP and clients read the same replicas. */
import { Neuron, Plexus } from "plexo";
import { serveHttp } from "plexo/http";
import { expect, onTestFinished, test, vi } from "vitest";
import { clientOf } from "../http/site.ts";
import { brewery, Celsius, Fahrenheit, startServer } from "./wire.ts";

const topic = Celsius.name;

async function startBoth(types: Neuron[]) {
  const served = await startServer({ types });
  const gateway = await serveHttp(served.plexus, "http://127.0.0.1:0?bind", { types });
  onTestFinished(() => gateway.close());
  const join = () => {
    const program = new Plexus({ lingerMs: 0 });
    served.plexus.infuse(program);
    return program;
  };
  const { call, events } = clientOf(gateway.url);
  const read = async (key: string) => (await call(`/state/${topic}/${key}`)).json;
  return { ...served, gateway, join, call, events, read, page: await served.connect() };
}

test("a value with another unit than the declared one is a mismatch for every reader", async () => {
  const { join, page, call, events, read } = await startBoth([Celsius]);
  await join().transmit(Fahrenheit, { tank: "A", value: 68 });
  await join().transmit(Celsius, { tank: "B", value: 20 });
  await page.line({ id: await page.state(page.declare(Celsius)), key: "A", op: "unreadable" });
  const mismatch = { isStale: true, stale: { reason: "mismatch" }, units: { value: "°F" } };
  await expect.poll(() => read("A")).toMatchObject(mismatch);
  const stream = await events(topic);
  await expect
    .poll(() => stream.find(([, { key }]) => key === "A"))
    .toMatchObject(["entry", mismatch]);
  const gauges = (await call("/metrics")).text.match(/^plexo_value\{.*/gm);
  expect(gauges).toEqual([expect.stringContaining('key="B"')]);
});

test("the first page gets the offline value that HTTP has, and outlasts the gateway", async () => {
  const { join, page, gateway, read } = await startBoth([Celsius]);
  const sensor = join();
  await sensor.transmit(Celsius, { tank: "A", value: 1 });
  await expect.poll(() => read("A")).toMatchObject({ isStale: false });
  await sensor.close();
  const id = await page.state(page.declare(Celsius));
  await page.line({ id, key: "A", stale: "closed" });
  await gateway.close();
  await join().transmit(Celsius, { tank: "B", value: 2 });
  await page.line({ id, key: "B" });
});

test("a page's limit and key change nothing for HTTP", async () => {
  const { join, page, read } = await startBoth([Celsius]);
  const patient = await page.state(page.declare(Celsius), { staleAfterMs: 3_600_000 });
  const single = await page.state(page.declare(Celsius, { keep: true }));
  const Brief = new Neuron("Temperature", brewery, Celsius.codec, {
    keep: "tank",
    staleAfterMs: 1,
  });
  await join().transmit(Brief, { tank: "A", value: 1 });
  await expect.poll(() => read("A")).toMatchObject({ stale: { reason: "expired" } });
  await page.line({ id: single, key: "", stale: "expired" });
  expect(page.all({ id: patient, key: "A" }).at(-1)).not.toHaveProperty("stale");
});

test("a change is parsed once for all event streams and pages, and once by the declared codec", async () => {
  const { join, page, events } = await startBoth([Celsius]);
  const id = await page.state(page.declare(Celsius));
  const streams = [await events(topic), await events("dev.brewery.%3E")];
  const parse = vi.spyOn(JSON, "parse");
  const decode = vi.spyOn(Celsius.codec, "decode");
  onTestFinished(() => parse.mockRestore());
  onTestFinished(() => decode.mockRestore());
  await join().transmit(Celsius, { tank: "A", value: 7.25 });
  const { text } = await page.line({ id, key: "A" });
  for (const stream of streams) await expect.poll(() => stream.at(-1)?.[0]).toBe("entry");
  expect(decode).toHaveBeenCalledOnce();
  expect(parse.mock.calls.filter(([json]) => json === text)).toHaveLength(2);
});

test("a query decodes no value that is older than a fresh one", async () => {
  const { join, read } = await startBoth([Celsius]);
  for (const value of [1, 2, 3]) {
    await join().transmit(Celsius, { tank: "A", value });
    await expect.poll(() => read("A")).toMatchObject({ value: { value } });
  }
  const parse = vi.spyOn(JSON, "parse");
  onTestFinished(() => parse.mockRestore());
  expect(await read("A")).toMatchObject({ value: { value: 3 } });
  expect(parse.mock.calls.filter(([json]) => /^{"tank":"A","value":[12]}/.test(json))).toEqual([]);
});

test("an event stream learns that a value without a key has gone when its type gains keys", async () => {
  const { join, events } = await startBoth([]);
  const old = join();
  await old.transmit(new Neuron("Temperature", brewery, Celsius.codec, { keep: true }), {
    tank: "A",
    value: 1,
  });
  const stream = await events(topic);
  await expect.poll(() => stream.map(([name]) => name)).toContain("entry");
  await old.close();
  await join().transmit(Celsius, { tank: "B", value: 2 });
  await expect.poll(() => stream).toContainEqual(["withdrawn", { key: "" }]);
});
