import { expect, test } from "vitest";
import { nearestTopic } from "./nearest-topic.ts";

test.each([
  ["dev.brewery.Temprature.json", "dev.brewery.Temperature.json", "slip"],
  ["dev.brewery.temperature.json", "dev.brewery.Temperature.json", "slip"],
  ["dev.brewrey.Temperature.json", "dev.brewery.Temperature.json", "slip"],
  ["dev.brewery.Temperature", "dev.brewery.Temperature.json", "no-codec"],
  ["dev.cellar.Temperature.json", "dev.brewery.Temperature.json", "part"],
  ["dev.brewery.Temp.json", "dev.brewery.Temperature.json", "abbreviation"],
  ["dev.Temperature.json", "dev.brewery.Temperature.json", "part"],
  ["dev.brewery.hall.Temperature.json", "dev.brewery.Temperature.json", "part"],
])("%s was probably meant to be %s", (topic, meant, kind) => {
  expect(nearestTopic(topic, ["dev.brewery.Far.json", meant])).toEqual({ topic: meant, kind });
  expect(nearestTopic(meant, [topic])).toEqual({ topic, kind });
});

test.each([
  ["dev.mist.Door.json", "dev.mist.Light.json"],
  ["dev.mist.Pressure.json", "dev.mist.Temperature.json"],
  ["dev.mist.Hall.json", "dev.mist.Valve.json"],
  ["dev.tank.1.Level.json", "dev.tank.2.Level.json"],
  ["dev.brewery.Tank1.json", "dev.brewery.Tank2.json"],
  ["dev.brewery.Temperature.json", "org.home.Temperature.json"],
  ["dev.mist.Frozen", "dev.mist.Far.json"],
])("%s is another type than %s", (topic, other) => {
  expect(nearestTopic(topic, [other])).toBeUndefined();
});

test("a slip is more likely than another namespace, and fewer letters than more", () => {
  const near = ["dev.cellar.Press.json", "dev.brewery.Prss.json", "dev.brewery.Pres.json"];
  expect(nearestTopic("dev.brewery.Press.json", near)?.topic).toBe("dev.brewery.Prss.json");
  expect(nearestTopic("dev.brewery.Pss.json", near)?.topic).toBe("dev.brewery.Prss.json");
});
