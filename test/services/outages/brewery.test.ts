/**
 * A Python sensor in the cellar and a TypeScript sensor in the shed have a bad link to the server. A
 * Python service answers a page, and a sensor in the attic sends °F.
 */
import { randomBytes } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import process from "node:process";
import { expect, test } from "vitest";
import { pythonClientEnv, setUpPythonClient } from "../../support/set-up/python-client.ts";
import { Installation, type Program } from "./installation.ts";
import { expectExactLog, expectLogCatchesUp } from "./scenario.ts";

const pathOf = (file: string) => resolve("test/services/outages/brewery", file);

/** The rest of each complete line that begins with the label. */
function printed({ stdout }: Program, label: string): string[] {
  return stdout.match(new RegExp(`(?<=^${label}: ).*(?=\n)`, "gm")) ?? [];
}

test("a brewery in two languages survives restarts, a bad link, a wrong unit and dead sensors", {
  timeout: 300_000,
}, async (context) => {
  const brewery = await Installation.open(context, "a mesh with a key");
  const { python } = await setUpPythonClient();
  const url = brewery.clientUrl;
  const startPython = (host: string, file: string, ...args: string[]) =>
    brewery.start(host, [python, "-Bu", pathOf(file), url, ...args], pythonClientEnv);

  // The Python sensor starts before the server could create the token, and queues its readings.
  writeFileSync(join(brewery.folder, "token"), randomBytes(16).toString("hex"), { mode: 0o600 });
  const cellar = startPython("cellar", "sensor.py", "cellar", "11.5", "°C");
  let serve = await brewery.startServe();
  const shed = brewery.startSensor("shed");
  await brewery.receivesLive();
  brewery.addSensor("cellar", cellar);
  await serve.end("SIGTERM");
  serve = await brewery.startServe();

  const service = startPython("pi", "service.py");
  const page = brewery.start("pi", [process.execPath, pathOf("page.js"), url]);
  const readers = [service, page];
  const expectFresh = async (rooms: string) =>
    await expect
      .poll(() => readers.map((reader) => printed(reader, "fresh").at(-1)))
      .toEqual([rooms, rooms]);
  await expectFresh("cellar shed");

  await brewery.dropLink();
  page.writeLine("A 2");
  page.writeLine("B 7");
  await expect.poll(() => printed(page, "reply")).toEqual(["A 4", "nobody"]);
  await expectFresh("");
  await serve.end("SIGTERM");
  await brewery.restoreLink();
  serve = await brewery.startServe();
  brewery.addSensor("attic", startPython("pi", "sensor.py", "attic", "68", "°F"));
  await expect.poll(() => printed(page, "incident")).toContain("schema-mismatch");
  await expectFresh("cellar shed");
  page.writeLine("A 9");
  await expect.poll(() => printed(page, "reply")).toEqual(["A 4", "nobody", "A 9"]);

  const counts = await expectLogCatchesUp(context, brewery);
  await cellar.end("SIGKILL");
  await expectFresh("shed");
  await shed.end("SIGKILL");
  await expectFresh("");
  await serve.end("SIGTERM");

  expect(printed(service, "request")).toEqual(["A 2.0", "A 9.0"]);
  for (const reader of readers) expect(printed(reader, "fresh").join()).not.toContain("attic");
  const readings = await expectExactLog(context, brewery, counts);
  for (const rows of Object.values(readings)) {
    const roomsIn = (unit: string) =>
      new Set(rows.filter((row) => row[`celsius (${unit})`]).map(({ room }) => room));
    expect(roomsIn("°C")).toEqual(new Set(["cellar", "shed"]));
    expect(roomsIn("°F")).toEqual(new Set(["attic"]));
  }
});
