import { readdirSync, writeFileSync } from "node:fs";
import { afterEach, beforeEach, expect, test } from "vitest";
import { allNeed } from "../../test/support/platform.ts";
import { SocketFolder } from "../../test/support/socket-folder.ts";
import { lockFileName } from "./file-name-lock.ts";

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
