import { describe, expect, test } from "vitest";
import { userFramesOf } from "./stack-frames.ts";

const stacked = (...lines: readonly string[]): unknown => ({
  stack: ["TypeError: no tank", ...lines.map((line) => `    at ${line}`)].join("\n"),
});

describe("userFramesOf", () => {
  test("is where an error was made", () => {
    expect(userFramesOf(new Error("any"))[0]).toMatch(/stack-frames\.test\.ts:\d+:\d+/);
  });

  test("leaves out the lines of Node, of the engine and of packages", () => {
    const own = "brew (file:///app/cellar.js:4:9)";
    const foreign = [
      "JSON.parse (<anonymous>)",
      "file:///app/node_modules/plexo/dist/index.js:1:1",
      "node:internal/main:1:1",
    ];
    expect(userFramesOf(stacked(...foreign, own, ...foreign))).toEqual([`    at ${own}`]);
    expect(userFramesOf(stacked(...foreign))).toHaveLength(3);
  });

  test("is unknown for what has no stack, or a broken one", () => {
    const broken = Object.defineProperty({}, "stack", {
      get: () => {
        throw new Error("no stack");
      },
    });
    for (const cause of [undefined, "text", { stack: 5 }, broken]) {
      expect(userFramesOf(cause)).toEqual([]);
    }
  });

  test("has no characters that could forge a line", () => {
    expect(userFramesOf(stacked("a\u001b[2J (b.js:1:1)"))).toEqual([
      "    at a\\u001b[2J (b.js:1:1)",
    ]);
  });
});
