/** Values go from publishers through the gateway, Prometheus and Alertmanager to a webhook. */
import { Namespace, Neuron } from "plexo";
import { jsonCodec } from "plexo/json";
import { expect, test } from "vitest";
import * as z from "zod";
import { openSite } from "./site.ts";

const brewery = new Namespace("dev.brewery");
const temperatureIn = (unit?: string, options = {}) => {
  const schema = z.object({ tank: z.string(), celsius: z.number().meta({ unit }) });
  return new Neuron("Temperature", brewery, jsonCodec(schema), { keep: "tank", ...options });
};
const Temperature = temperatureIn("°C");
const oddKeys = ['say "A"} 1', "C:\\new\\", "two\r\nlines\n# EOF", "Gärtank 樽 🍺", "nul\0"];
const each = (name: string, keys: string[], status: string) =>
  Object.fromEntries(keys.map((key) => [`${name} ${key}`, status]));

test("out of band, sensor silent and gateway down fire and resolve", async () => {
  const site = await openSite();
  const receives = async (alerts: object) => {
    await expect.poll(() => site.alerts).toMatchObject(alerts);
  };
  const publish = async (plexus, tanks: string[], celsius: number) => {
    for (const tank of tanks) await plexus.transmit(Temperature, { tank, celsius });
  };
  const killGateway = await site.startGateway();
  expect((await site.scrape({})).status).toBe(401);
  const [cellar, shed] = [await site.join(), await site.join()];
  await publish(cellar, ["A"], 11);
  await publish(cellar, oddKeys, 20);
  await publish(shed, ["B", "C"], 3);
  site.startPrometheus();
  await receives(each("OutOfBand", [...oddKeys, "B", "C"], "firing"));
  await publish(cellar, oddKeys, 11);
  await receives(each("OutOfBand", oddKeys, "resolved"));

  await shed.close();
  await receives(each("OutOfBand", ["B", "C"], "resolved"));
  await receives(each("SensorSilent", ["B", "C"], "firing"));

  await killGateway();
  await receives({ GatewayDown: "firing" });
  await site.startGateway();
  await receives({ GatewayDown: "resolved" });
  // The new gateway knows nothing of the dead sensors, whose alerts go on.
  await expect.poll(() => site.query('plexo_value_stale{key=~"A|B|C"}')).toEqual({ A: 0 });
  await expect.poll(() => site.query('ALERTS{alertstate="firing"}')).toEqual({ B: 1, C: 1 });
  expect(site.alerts).toMatchObject(each("SensorSilent", ["B", "C"], "firing"));

  await publish(await site.join(), ["B", "C"], 11);
  await receives(each("SensorSilent", ["B", "C"], "resolved"));
  await expect.poll(() => Object.values(site.alerts)).not.toContain("firing");
  expect(site.alerts).not.toHaveProperty(["OutOfBand A"]);
});

test("values that the band rule cannot see raise alerts of their own", async () => {
  const site = await openSite();
  await site.startGateway("&seriesMax=4");
  const [fahrenheit, bare] = [await site.join(), await site.join()];
  await fahrenheit.transmit(temperatureIn("°F"), { tank: "F", celsius: 11 });
  await bare.transmit(temperatureIn(), { tank: "G", celsius: 11 });
  site.startPrometheus();
  await expect
    .poll(() => site.alerts)
    .toMatchObject({
      ...each("ValueUnchecked", ["F", "G"], "firing"),
      ...each("SensorSilent", ["A", "B"], "firing"),
    });
  await bare.transmit(temperatureIn(), { tank: "H", celsius: 11 });
  await expect.poll(() => site.alerts).toMatchObject({ SeriesOmitted: "firing" });
});

test("the sample of a stopped sensor or a withdrawn key ends, and an unchanged one stays", async () => {
  const site = await openSite();
  await site.startGateway();
  const [steady, stopping] = [await site.join(), await site.join()];
  for (const tank of ["A", "B"]) await steady.transmit(Temperature, { tank, celsius: 11 });
  site.startPrometheus();
  await expect.poll(() => site.query("plexo_value")).toEqual({ A: 11, B: 11 });
  await stopping.transmit(temperatureIn("°C", { staleAfterMs: 1000 }), { tank: "C", celsius: 12 });
  steady.withdraw(Temperature, "B");
  await expect.poll(() => site.query("plexo_value_stale")).toEqual({ A: 0, C: 1 });
  expect(await site.query("plexo_value")).toEqual({ A: 11 });
});

test("no series is repeated, although names collide and two programs publish one key", async () => {
  const site = await openSite();
  await site.startGateway();
  const Odd = new Neuron("Odd", brewery, jsonCodec(), { keep: "tank" });
  const value = { "a.b": 1, a: { b: 2 }, "\ud800": 3, "\ud801": 4, list: [5], on: true };
  for (const plexus of [await site.join(), await site.join()])
    await plexus.transmit(Odd, { tank: "A", ...value });
  site.startPrometheus();
  await expect.poll(() => site.query("plexo_value_stale")).toEqual({ A: 0 });
  const lines = (await (await site.scrape()).text()).split("\n");
  const series = lines.filter((line) => line.startsWith("plexo_value{"));
  expect(new Set(series.map((line) => line.replace(/ \S+$/, ""))).size).toBe(series.length);
});
