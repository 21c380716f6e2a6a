import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";

test("the report has exports, members and literals, and nothing private", {
  tags: "long",
}, async () => {
  const { apiNames } = await import("./api-names.js");
  const folder = mkdtempSync(join(tmpdir(), "plexo-api-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  mkdirSync(join(folder, "dist"));
  const exports = { "./tank": { types: "./dist/tank.d.ts" } };
  writeFileSync(join(folder, "package.json"), JSON.stringify({ type: "module", exports }));
  writeFileSync(
    join(folder, "dist/tank.d.ts"),
    `declare class Vessel { protected drain(): { liters: number }; private secret; }
     declare class Tank extends Vessel { static of(options?: { size: "big" }): Tank; }
     declare class Valve { isOpen: boolean; }
     declare function measure(): Promise<{ celsius: number }[]>;
     export { Tank, type Valve, measure };`,
  );
  expect(apiNames(folder).map((line) => line.replace("plexo/tank ", ""))).toEqual([
    "Tank (type)",
    "Tank (value)",
    "Tank.constructor.of",
    "Tank.constructor.of(1).size",
    'Tank.constructor.of(1).size "big"',
    "Tank.drain",
    "Valve (type)",
    "Valve.isOpen",
    "measure (value)",
    "measure().celsius",
  ]);
});
