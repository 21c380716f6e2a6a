import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { examineClock, examineNode, judgeBuffer, judgeFiles } from "./system-checks.ts";

test.each([
  ["18.20.8", "wrong"],
  ["20.18.3", "wrong"],
  ["20.19.0", "ok"],
  ["21.7.3", "wrong"],
  ["22.11.0", "wrong"],
  ["22.12.0", "ok"],
  ["23.0.0", "ok"],
  ["26.1.0", "ok"],
])("Node %s is %s, as package.json says", (version, state) => {
  const { engines } = JSON.parse(readFileSync("package.json", "utf8"));
  expect(engines.node).toBe("^20.19.0 || >=22.12.0");
  expect(examineNode(version).state).toBe(state);
});

test.each([
  ["1970-01-01", "2025c", "wrong"],
  ["2024-12-31", "2025c", "wrong"],
  ["2025-01-01", "2025c", "ok"],
  ["2045-12-31", "2025c", "ok"],
  ["2099-01-01", "2025c", "wrong"],
  ["1970-01-01", undefined, "unseen"],
])("a clock that says %s in a Node with time zones of %s is %s", (date, zones, state) => {
  expect(examineClock(Date.parse(date), zones).state).toBe(state);
});

test("a limit of open files is wrong if no type has room", () => {
  expect(judgeFiles({ limit: 31, count: 20 })).toMatchObject({
    state: "ok",
    details: { typesMax: 1 },
  });
  expect(judgeFiles({ limit: 30, count: 20 }).state).toBe("wrong");
  expect(judgeFiles({ limit: Number.NaN, count: 20 }).state).toBe("ok");
});

test("a small receive buffer is noted, with the setting of the system that limits it", () => {
  expect(judgeBuffer(4 * 2 ** 20).state).toBe("ok");
  expect(judgeBuffer(212_992, "linux")).toMatchObject({
    state: "note",
    remedy: expect.stringMatching(/^as root: sysctl -w net.core.rmem_max=4194304; .*sysctl\.d/),
  });
  expect(judgeBuffer(212_992, "darwin").remedy).toContain("kern.ipc.maxsockbuf");
});
