import { Namespace, Neuron, Question } from "plexo";
import { jsonCodec } from "plexo/json";
import { Monitor } from "plexo/monitor";
import { expect, onTestFinished, test } from "vitest";
import * as z from "zod";
import { cardsOf } from "../../../console/page/panels/why/cards.ts";
import { History } from "../../../src/server/console/history/index.ts";
import { createQueries } from "../../support/console/queries.ts";
import { openPair, openPlexus } from "../../support/joined.ts";

const cellar = new Namespace("dev.cellar");
const reading = z.object({ tank: z.string(), celsius: z.number().min(2).meta({ unit: "°C" }) });
const keep = ({ tank }) => tank;
const Temperature = new Neuron("Temperature", cellar, jsonCodec(reading), { keep });
const topic = Temperature.name;

/** `hub` bridges between the monitor and `panel`. */
async function openNetwork() {
  const [[a, b], [c, d]] = [await openPair(), await openPair()];
  const own = openPlexus({ visibility: "hidden", ganglia: [a] });
  const hub = openPlexus({ name: "hub", ganglia: [b, c] });
  const panel = openPlexus({ name: "panel", ganglia: [d] });
  for (const plexus of [own, hub, panel]) plexus.on("incident", () => {});
  const history = new History();
  const monitor = new Monitor(own, { onEvent: (event) => history.add(event) });
  onTestFinished(() => monitor.close());
  const { network } = monitor;
  const queries = createQueries(history, network);
  await monitor.ready;
  const rowOf = (row) => queries.rows({ rows: [row] })[0];
  return { hub, panel, queries, rowOf };
}

test("kept values have units, become stale, and outlive their sender", async () => {
  const { panel, queries, rowOf } = await openNetwork();
  await panel.transmit(Temperature, { tank: "A", celsius: 11.4 });
  await panel.transmit(Temperature, { tank: "B", celsius: 19.8 });
  const row = { text: "11.4", unit: "°C", tone: "value" };
  await expect.poll(() => rowOf({ topic, key: "A" })).toMatchObject(row);
  await expect.poll(() => rowOf({ topic }).text).toBe("2 keys");
  expect(queries.type({ topic })).toMatchObject({
    keys: ["A", "B"],
    fields: [{ path: "celsius" }],
  });
  expect(await queries.code({ topic })).toContain("celsius");

  await panel.close();
  await expect.poll(() => rowOf({ topic, key: "A" })).toMatchObject({ ...row, tone: "stale" });
  expect(queries.values({ topic, limit: 1 }).entries).toMatchObject([{ senderName: "panel" }]);
  expect(queries.tree({ search: "" }).types).toMatchObject([{ topic, isKept: true, keyCount: 2 }]);
});

test("a misspelt subscriber is in the tree, the graph and the findings, until it leaves", async () => {
  const { hub, panel, queries, rowOf } = await openNetwork();
  const Misspelt = new Neuron("Temprature", cellar, jsonCodec(reading));
  panel.react(Misspelt, () => {});
  await hub.transmit(Temperature, { tank: "A", celsius: 11.4 });
  await expect
    .poll(() => queries.graph({ topic })?.types)
    .toMatchObject([
      { topic, senders: [{ state: "ok" }] },
      {
        topic: Misspelt.name,
        senders: [],
        receivers: [{ program: panel.nodeId, state: "broken" }],
      },
    ]);
  expect(rowOf({ topic: Misspelt.name })).toEqual({ text: "nobody sends", tone: "problem" });
  await expect
    .poll(() => queries.type({ topic: Misspelt.name }))
    .toMatchObject({ receivers: ["panel"], example: '{"tank":"","celsius":2}' });
  await expect
    .poll(() => queries.why({ topic }))
    .toContainEqual(expect.objectContaining({ cause: "other-name" }));

  await panel.close();
  await expect.poll(() => queries.tree({ search: "" }).types).toMatchObject([{ topic }]);
});

test("a subscriber with another schema has a broken link, and why names the field", async () => {
  const { hub, panel, queries } = await openNetwork();
  const Sent = new Neuron("Level", cellar, jsonCodec(z.object({ litres: z.number() })));
  panel.react(new Neuron("Level", cellar, jsonCodec(z.object({ gallons: z.number() }))), () => {});
  const about = { topic: Sent.name };
  const afterSending = (query) => async () => {
    await hub.transmit(Sent, { litres: 1 });
    return await query();
  };
  await expect
    .poll(afterSending(() => queries.graph(about).types[0]?.receivers))
    .toEqual([{ program: panel.nodeId, state: "broken" }]);
  await expect
    .poll(afterSending(async () => JSON.stringify(await queries.why(about))))
    .toMatch(/"cause":"schema".*gallons/);
});

test("a request type names its responder", async () => {
  const { hub, queries, rowOf } = await openNetwork();
  const [Stock, Level] = ["Stock", "Level"].map((name) => new Neuron(name, cellar, jsonCodec()));
  hub.answer(new Question(Stock, Level), () => 1320);
  await expect.poll(() => rowOf({ topic: Stock.name }).text).toBe("hub answers");
  const detail = { answerTopic: Level.name, responders: ["hub"], receivers: [] };
  expect(queries.type({ topic: Stock.name })).toMatchObject(detail);
  hub.react(Stock, () => {});
  await expect.poll(() => queries.type({ topic: Stock.name }).receivers).toEqual(["hub"]);
});

test("a healthy type has one line in the why panel, and a problem has a card", async () => {
  const { hub, panel, queries } = await openNetwork();
  const [Stock, Level, Lonely, Mode, Missing] = ["Stock", "Level", "Lonely", "Mode", "Missing"].map(
    (name) => new Neuron(name, cellar, jsonCodec()),
  );
  const linesOf =
    ({ name }) =>
    async () => {
      const about = { topic: name };
      const detail = queries.type(about);
      if (detail === null) return [];
      const { shown, folded } = cardsOf(await queries.why(about), detail, queries.graph(about));
      return [...shown, folded].map((card) => `${card?.tone}: ${card?.title}`);
    };
  hub.answer(new Question(Stock, Level), () => 1320);
  for (const neuron of [Mode, Missing]) panel.react(neuron, () => {});
  await hub.transmit(Lonely, 1);
  await expect.poll(linesOf(Stock)).toEqual(["ok: hub waits for requests"]);
  await expect.poll(linesOf(Lonely)).toEqual(["note: No subscriber was found"]);
  await expect.poll(linesOf(Missing)).toEqual(["note: No sender at present"]);
  await expect
    .poll(() => Promise.resolve(hub.transmit(Mode, 1)).then(linesOf(Mode)))
    .toEqual(["ok: panel gets Mode from hub"]);
  const Slip = new Neuron("Lonly", cellar, jsonCodec());
  hub.react(Lonely, () => {});
  panel.react(Slip, () => {});
  await expect.poll(linesOf(Slip)).toContain("wrong: panel listens to another name");
});
