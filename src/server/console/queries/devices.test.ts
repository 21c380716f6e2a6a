import { expect, test } from "vitest";
import { openHistory } from "../../../../test/support/console/events.ts";

const topic = "plexo.devices.Reading.json";
const key = "sensor/0xa1/temperature";

function namesOf(about, value) {
  const { queries, send } = openHistory();
  send(0, value, { topic: about, key });
  return [
    queries.rows({ rows: [{ topic: about, key }] })[0].name,
    queries.values({ topic: about, limit: 9 }).entries[0].name,
    queries.plot({ topic: about, field: "value", bucketCount: 9 }).lines[0]?.name,
  ];
}

test("a discovered entity has its name in the tree, on its card and in the plot", () => {
  expect(namesOf(topic, { name: "cellar", value: 9 })).toEqual(["cellar", "cellar", "cellar"]);
});

test.each([
  [topic, { name: " ", value: 9 }],
  [topic, { name: 5, value: 9 }],
  [topic, Buffer.from("{")],
  ["dev.cellar.Tank.json", { name: "Pils", value: 9 }],
])("%s keeps its key for %j", (about, value) => {
  expect(namesOf(about, value)).toEqual([undefined, undefined, undefined]);
});

test.each([
  ["plexo.devices.SetFlag.json", "command", "note"],
  ["dev.cellar.Alarm.json", "nobody sends", "note"],
  ["dev.cellar.Temprature.json", "nobody sends", "problem"],
])("without a sender, %s says %j as a %s", (about, text, tone) => {
  const { queries, describe, send } = openHistory();
  send(0, 11.4, { topic: "dev.cellar.Temperature.json" });
  describe(0, { topic: about, sender: undefined });
  expect(queries.rows({ rows: [{ topic: about }] })).toEqual([{ text, tone }]);
});

test("a search finds an entity by its present name", () => {
  const { queries, send } = openHistory();
  const found = (search) => queries.tree({ search }).types.map(({ match }) => match);
  send(0, { name: "Cellar", value: 9 }, { topic, key });
  expect(found("cellar")).toEqual(["name Cellar"]);
  send(5_000, { name: "Attic", value: 9 }, { topic, key });
  expect([found("attic"), found("cellar")]).toEqual([["name Attic"], []]);
});

test.each([
  ["plexo.devices.tasmota.Relay.json", { device: "tank", channel: 1, isOn: false }, "off"],
  ["plexo.devices.Flag.json", { name: "Chiller", value: true }, "on"],
  ["dev.brewery.Gravity.json", { temperature: 18.2, gravity: 1.052 }, "1.052"],
  ["dev.brewery.TankPressure.json", { celsius: 18.2, pressure: 1.4 }, "1.4"],
])("the row of %s shows what the type is named for", (about, value, text) => {
  const { queries, send } = openHistory();
  send(0, value, { topic: about, key });
  expect(queries.rows({ rows: [{ topic: about, key }] })[0].text).toBe(text);
});
