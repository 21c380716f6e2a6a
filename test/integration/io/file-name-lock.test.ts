import { readdirSync, writeFileSync } from "node:fs";
import { afterEach, beforeEach, expect, test } from "vitest";
import { lockFileName } from "../../../src/io/file-name-lock.ts";
import { allNeed } from "../../support/platform.ts";
import { SocketFolder } from "../../support/socket-folder.ts";

let folder;
allNeed("Linux");
beforeEach(() => {
  folder = new SocketFolder();
});
afterEach(() => folder.remove());

test("names are locked separately, and a released lock leaves nothing behind", async () => {
  const releases = [
    await lockFileName(folder.at("a").path),
    await lockFileName(folder.at("b").path),
  ];
  for (const release of releases) release();
  expect(readdirSync(folder.path)).toEqual([]);
});

test("the lock holds where its directory cannot be created", async () => {
  writeFileSync(folder.at(".a.lock").path, "");
  const release = await lockFileName(folder.at("a").path);
  expect(await lockFileName(folder.at("a").path)).toBe("another process");
  release();
});
