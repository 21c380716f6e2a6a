import { spawnSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { needs } from "../../../support/platform.ts";
import { Scene } from "./scene.ts";

test("the console shows what a full disk keeps from the log", {
  timeout: 300_000,
}, async (context) => {
  needs("Linux", context);
  const scene = new Scene();
  const disk = scene.file("disk");
  mkdirSync(disk);
  const mount = () => spawnSync("mount", ["-t", "tmpfs", "-o", "size=8m", "tmpfs", disk]).status;
  context.skip(process.getuid() !== 0 || mount() !== 0, "needs root, to mount a small tmpfs");
  onTestFinished(() => void spawnSync("umount", ["--lazy", disk]));
  scene.log = `${disk}/log.mcap`;
  const page = await scene.serve();
  await scene.begin(page);
  await scene.play(page);
  await scene.takeOver(page);
  await scene.play(page);

  expect(() => writeFileSync(`${disk}/other`, Buffer.alloc(1e7))).toThrow("ENOSPC");
  await scene.fill();
  await expect
    .poll(async () => (await page.call("status", {})).fileProblem)
    .toContain("disk is full");
  page.command.child.stdin.write("renew\n");
  await scene.play(page);
  await scene.ledger.compare("with a full disk", page);
});
