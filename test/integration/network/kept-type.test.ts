import { expect, onTestFinished, test } from "vitest";
import { encryptedCodec } from "../../../src/codec/encrypted.ts";
import { jsonCodec } from "../../../src/codec/json.ts";
import { Namespace } from "../../../src/core/namespace.ts";
import { Neuron } from "../../../src/core/neuron.ts";
import { Network } from "../../../src/inspect/network/index.ts";
import { untilChanged } from "../../../src/testing/ganglion/until-changed.ts";
import { openPair, openPlexus } from "../../support/joined.ts";

const brewery = new Namespace("dev.brewery");
const byTank = { keep: ({ tank }) => tank };
const Level = new Neuron("Level", brewery, jsonCodec(), { ...byTank, staleAfterMs: 60_000 });

async function openCellar(options = {}) {
  const [near, far] = await openPair();
  const cellar = openPlexus({ ganglia: [near], ...options });
  const office = openPlexus({ ganglia: [far] });
  for (const each of [cellar, office]) each.on("incident", () => {});
  const network = new Network(office);
  onTestFinished(() => network.close());
  const keptOf = async ({ name }, keyCount) => {
    await untilChanged(network, () => network.type(name)?.kept?.keyCount === keyCount);
    return network.type(name).kept;
  };
  return { cellar, office, network, keptOf };
}

test("an observer learns how a type is kept, and follows the number of keys", async () => {
  const { cellar, keptOf } = await openCellar();
  for (const tank of ["A", "B"]) await cellar.transmit(Level, { tank });
  expect(await keptOf(Level, 2)).toEqual({
    hasKeys: true,
    keyField: "tank",
    isDurable: false,
    staleAfterMs: 60_000,
    keyCount: 2,
  });
  cellar.withdraw(Level, "A");
  await keptOf(Level, 1);
});

test("a field is the key only while it alone equals the key in all values", async () => {
  const { cellar, keptOf } = await openCellar();
  const keep = ({ tank, probe }) => (probe ? `${tank}/${probe}` : tank);
  const Probe = new Neuron("Probe", brewery, jsonCodec(), { keep });
  await cellar.transmit(Probe, { tank: "A", label: "A" });
  expect((await keptOf(Probe, 1)).keyField).toBeUndefined();
  await cellar.transmit(Probe, { tank: "B", label: "lager" });
  expect((await keptOf(Probe, 2)).keyField).toBe("tank");
  await cellar.transmit(Probe, { tank: "B", probe: "top" });
  expect((await keptOf(Probe, 3)).keyField).toBeUndefined();
});

test.for([
  ["an encrypted type", {}, encryptedCodec(jsonCodec(), [{ id: 1, key: new Uint8Array(32) }])],
  ["a plexus that withholds schemas", { visibility: "no-schemas" }, jsonCodec()],
])("%s does not name the key field", async ([, options, codec]) => {
  const { cellar, keptOf } = await openCellar(options);
  const Recipe = new Neuron("Recipe", brewery, codec, byTank);
  await cellar.transmit(Recipe, { tank: "A" });
  expect(await keptOf(Recipe, 1)).toEqual({ hasKeys: true, isDurable: false, keyCount: 1 });
});

test("a listener's keep counts only until a sender reports that it keeps nothing", async () => {
  const { cellar, office, network, keptOf } = await openCellar();
  office.react(Level, () => {});
  expect(await keptOf(Level, 0)).toMatchObject({ hasKeys: true });
  await cellar.transmit(new Neuron("Level", brewery, jsonCodec()), { tank: "A" });
  await untilChanged(network, () => network.type(Level.name).senders.length > 0);
  expect(network.type(Level.name).kept).toBeUndefined();
});
