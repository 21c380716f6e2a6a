import { expect, test } from "vitest";
import { namesOf } from "./topic-names.ts";

function namesFor(...topics) {
  const all = topics.map((topic) => {
    const [codec, type, ...namespace] = topic.split(".").reverse();
    return { codec, type, namespace: namespace.reverse() };
  });
  return namesOf(all);
}

test("a type has its own name, if no other has", () => {
  expect(namesFor("dev.a.Door.json", "dev.b.Gate.json")).toEqual(["Door", "Gate"]);
});

test("types of one name are told apart by as little of their namespaces as does", () => {
  const topics = ["dev.a.x.Door.json", "dev.b.x.Door.json", "org.c.Door.json"];
  expect(namesFor(...topics)).toEqual(["AXDoor", "BXDoor", "OrgCDoor"]);
});

test("a type with several codecs has them in its names", () => {
  expect(namesFor("dev.Door.json", "dev.Door.string_UTF-8")).toEqual([
    "DoorJson",
    "DoorStringUTF8",
  ]);
});

test("types that no namespace tells apart have all of it", () => {
  expect(namesFor("x.a-b.Door.json", "x.a_b.Door.json")).toEqual(["XABDoor", "XABDoor"]);
});

test("many types of one name are compared all at once, not each with each", () => {
  let readCount = 0;
  const all = Array.from({ length: 1_000 }, (_, at) => ({
    namespace: ["plant", `device${at}`],
    codec: "json",
    get type() {
      readCount += 1;
      return "Door";
    },
  }));
  expect(namesOf(all).at(-1)).toBe("Device999Door");
  expect(readCount).toBeLessThan(10 * all.length);
});
