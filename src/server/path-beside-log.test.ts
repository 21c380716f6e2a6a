import { writeFile } from "node:fs/promises";
import { expect, test } from "vitest";
import { temporaryPath } from "../../test/support/recording-files.ts";
import { pathBesideLog } from "./path-beside-log.ts";

test("the case of the extension does not matter, and a file that has it in its name stays", async () => {
  const stem = `${await temporaryPath()}-log`;
  for (const extension of ["", ".mcap", ".MCAP"])
    expect(pathBesideLog(stem + extension, ".clients.json")).toBe(`${stem}.clients.json`);
  await writeFile(`${stem}.MCAP.clients.json`, "[]");
  expect(pathBesideLog(`${stem}.MCAP`, ".clients.json")).toBe(`${stem}.MCAP.clients.json`);
});
