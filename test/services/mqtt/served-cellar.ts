/** A `plexo serve` with a log and two tanks, for the tests that retire one of them. */
import { Neuron, openGanglion, Plexus } from "plexo";
import { jsonCodec } from "plexo/json";
import { FailSafe, Fallback, SetFlag } from "plexo/mqtt";
import { onTestFinished } from "vitest";
import { savedPathOf } from "../../../src/server/last-values/file.ts";
import { makeFolder, startServe } from "../../support/console/running-serve.ts";
import { discover, expectSoon, startHouse } from "./house.ts";

export const Tank = new Neuron("Tank", "dev.cellar", jsonCodec(), { keep: "tank" });

/** The tanks A and B each have a relay and a controller. */
export async function openCellar({ restMs = 0, hasOwnAdapter = true } = {}) {
  const house = await startHouse();
  const commands = await house.record("set/#");
  for (const name of ["a", "b"]) {
    const topics = { cmd_t: `set/${name}`, stat_t: `state/${name}`, avty_t: `online/${name}` };
    await house.announce(`switch/${name}`, { ...topics, name: "Relay", dev: { ids: name, name } });
    await house.retain(`online/${name}`, "online");
  }
  if (!hasOwnAdapter) await discover(house.broker);
  const path = makeFolder();
  const flags = [
    hasOwnAdapter ? `${house.broker.url}?discover` : house.broker.url,
    ...["--log", path("log.mcap"), "--max-size", "1GB"],
    ...["--token-file", path("admin"), "--read-token-file", path("read")],
  ];
  let server = await startServe(flags);
  const control = async (tank: string) => {
    const ganglia = [await openGanglion(server.socketUrl, { token: server.token })];
    const plexus = new Plexus({ ganglia });
    onTestFinished(() => plexus.close({ lingerMs: 20 }));
    const entity = `switch/${tank.toLowerCase()}`;
    await plexus.transmit(Tank, { tank, entities: { cooling: entity } });
    const chiller = new FailSafe(plexus, SetFlag, { entity, fallback: false, restMs });
    await expectSoon(() => chiller.set(true)).toMatchObject({ status: "armed" });
    return plexus;
  };
  const overview = () => server.call("overview", { search: "", limit: 9, selected: [] });
  const statuses = async () => {
    const { entries = [] } = (await server.json(`/state/${Fallback.name}`)) as {
      entries?: { key: string; value: Fallback }[];
    };
    return Object.fromEntries(entries.map(({ key, value }) => [key, value.status]));
  };
  const [a, b] = await Promise.all([control("A"), control("B")]);
  await expectSoon(statuses).toEqual({ "switch/a": "armed", "switch/b": "armed" });
  for (const name of ["a", "b"]) await house.send(`state/${name}`, restMs > 0 ? "OFF" : "ON");
  return {
    ...house,
    a,
    b,
    commands,
    control,
    overview,
    statuses,
    savedPath: savedPathOf(path("log.mcap")),
    server: () => server,
    async restart() {
      await a.close();
      await server.stop();
      server = await startServe(flags);
    },
    async stopB() {
      await b.close();
      await expectSoon(async () => (await statuses())["switch/b"]).toMatch(/^fir/);
    },
    async confirmOff() {
      await house.send("state/b", "OFF");
      await expectSoon(statuses).toMatchObject({ "switch/b": "fired" });
    },
    deleteB: async (token = server.token) => {
      const request = { method: "DELETE", headers: { authorization: `Bearer ${token}` } };
      const response = await fetch(`${server.origin}/state/${Fallback.name}/switch/b`, request);
      return { ...((await response.json()) as object), status: response.status };
    },
  };
}
