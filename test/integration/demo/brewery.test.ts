import { spawnSync } from "node:child_process";
import { expect, test } from "vitest";
import { alertFor } from "../../../demo/console/alert-rule.ts";

test("a temperature that wavers around the limit causes one alert, and one when it has fallen", () => {
  const alerts = [];
  for (const celsius of [19, 19.5, 19.6, 19.4, 19.7, 19, 18.9, 18, 19.4]) {
    const alert = alertFor({ tank: "B", celsius }, alerts.at(-1));
    if (alert !== undefined) alerts.push({ ...alert, celsius });
  }
  expect(alerts).toEqual([
    { tank: "B", isTooWarm: true, problem: "rose above 19.5 °C", celsius: 19.6 },
    { tank: "B", isTooWarm: false, celsius: 18.9 },
  ]);
});

test.each([
  ["--via", "tcp"],
  ["--kill-after", "soon"],
  ["--log", "file"],
])("the brewery refuses %s %s", (option, value) => {
  const args = ["build/demo/main.js", "--console", option, value];
  const { status, stderr } = spawnSync(process.execPath, args, { encoding: "utf8" });
  expect(status).toBe(2);
  expect(stderr.split("\n")[0]).toContain(option);
});
