import { describe, expect, test } from "vitest";
import { tableOf, widthOf } from "./table.ts";

const columns = [
  { title: "topic", cell: ({ topic }) => topic },
  { title: "rate", cell: ({ rate }) => String(rate), isNumber: true },
  { title: "codec", cell: ({ codec }) => codec },
];

function row(topic, rate = 1, codec = "json") {
  return { topic, rate, codec };
}

function tableIn(width, ...rows) {
  return tableOf(rows, columns, { width, hasColor: false });
}

describe("a table", () => {
  test("aligns texts left and numbers right", () => {
    expect(tableIn(80, row("a.B", 9), row("a.Long", 1_000, "x"))).toEqual([
      "topic   rate  codec",
      "a.B        9  json",
      "a.Long  1000  x",
    ]);
  });

  test("aligns characters that take two columns, or several code points", () => {
    expect(tableIn(80, row("温度"), row("👩‍🌾".replace("\u200d", "")), row("e\u0301"))).toEqual([
      "topic  rate  codec",
      "温度      1  json",
      "👩🌾      1  json",
      "e\u0301         1  json",
    ]);
  });

  test("gives a topic that is too long a line of its own", () => {
    const rows = [row("dev.brewery.cellar.Temperature.json", 123_456), row("a.B")];
    expect(tableIn(40, ...rows)).toEqual([
      "topic    rate  codec",
      "dev.brewery.cellar.Temperature.json\n       123456  json",
      "a.B         1  json",
    ]);
  });

  test("cuts lists first, and says how many more there are", () => {
    const listeners = Array.from({ length: 40 }, (_, index) => `name${index}`);
    const lists = [columns[0], { title: "listeners", cell: (each) => each.listeners }, columns[1]];
    const rows = [
      { topic: "dev.brewery.Temperature.json", listeners, rate: 1 },
      { topic: "a.B", listeners: [], rate: 2 },
      { topic: "a.C", listeners: ["one", "two"], rate: 3 },
    ];
    const linesIn = (width) => tableOf(rows, lists, { width, hasColor: false });
    expect(linesIn(60)).toEqual([
      "topic                         listeners                 rate",
      "dev.brewery.Temperature.json  name0, name1, name2 +37      1",
      "a.B                           -                            2",
      "a.C                           one, two                     3",
    ]);
    expect(linesIn(48)[1]).toBe("dev.brewery.Temperature.json  name0 +39        1");
  });

  test("leaves out columns on a narrow terminal", () => {
    const [topic, rate, codec] = columns;
    const extras = [topic, { ...rate, isExtra: true }, { ...codec, isExtra: true }];
    const linesIn = (width) => tableOf([row("dev.brewery.B")], extras, { width, hasColor: false });
    expect(linesIn(26)[0]).toBe("topic          rate  codec");
    expect(linesIn(25)[0]).toBe("topic          rate");
    expect(linesIn(18)).toEqual(["topic", "dev.brewery.B"]);
  });

  test.each([20, 21, 40, 80, 160])("fits %i columns, whatever it contains", (width) => {
    const texts = ["温度".repeat(50), "𠀋".repeat(99), "e\u0301".repeat(200), "x".repeat(100_000)];
    const both = [
      { title: "a", cell: () => "b" },
      { title: "", cell: ({ text }) => text },
      { title: "", cell: ({ text }) => [text, text] },
    ];
    for (const text of texts) {
      const [, line] = tableOf([{ text }], both, { width, hasColor: false });
      expect(line).toMatch(/….*….* \+1$/);
      expect(line.isWellFormed()).toBe(true);
      expect(widthOf(line)).toBeLessThanOrEqual(width);
    }
  });

  test("shows control characters, and sends none to the terminal", () => {
    expect(tableIn(80, row("a\u001b[2J\n\u202e"))[1]).toBe("a\\u001b[2J\\u000a\\u202e     1  json");
  });

  test("has colours if it may", () => {
    const isFaint = ({ rate }) => rate === 0;
    const options = { width: 80, hasColor: true, isFaint };
    expect(tableOf([row("a.B"), row("c.D", 0)], columns, options)).toEqual([
      "\u001b[1mtopic  rate  codec\u001b[22m",
      "a.B       1  json",
      "\u001b[2mc.D       0  json\u001b[22m",
    ]);
  });
});
