/** The example in examples/camera, also with other versions of its types in Python. */

import { randomUUID } from "node:crypto";
import { copyFileSync, readFileSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { blocksOf } from "../../support/manual.ts";
import { RunningProgram } from "../../support/running-program.ts";
import { openPython } from "./peer.ts";

const proto = readFileSync("examples/camera/camera.proto", "utf8");
const printed = blocksOf("examples/camera/README.md", "text")[0].trimEnd().split("\n");

async function startCamera(changedProto: string) {
  const python = await openPython();
  const url = `mesh://camera-${randomUUID().slice(0, 8)}?interface=127.0.0.1`;
  await python.compile("camera", changedProto);
  for (const name of ["camera.py", "bottle.jpg"])
    copyFileSync(`examples/camera/${name}`, python.path(name));
  const { output } = python.start("camera.py", url);
  await expect.poll(() => output).toMatchObject({ stdout: "the camera is ready\n" });
  const control = () => {
    const controller = new RunningProgram("examples/camera/controller", [
      url,
      python.path("store"),
    ]);
    onTestFinished(() => controller.kill());
    return controller;
  };
  return { output, control };
}

test.each([
  ["the same types", proto],
  ["an added field", proto.replaceAll("\n}", "\n  string note = 9;\n}")],
])("with %s, it prints what its page shows, and keeps the recipe", async (_name, changed) => {
  const { control, output } = await startCamera(changed);
  for (const expected of [printed, printed.slice(1)]) {
    const controller = control();
    expect([await controller.ended, controller.complaints]).toEqual([expected, ""]);
  }
  expect(output.stderr).toBe("");
});

test("TypeScript refuses a renumbered field", async () => {
  const { control } = await startCamera(proto.replace("millilitres = 2", "millilitres = 7"));
  const controller = control();
  await controller.ended;
  expect(controller.complaints).toContain("millilitres");
  expect(controller.lines).toEqual(printed.filter((line) => !line.includes("holds")));
});

test("Python refuses a renumbered field", async () => {
  const { control, output } = await startCamera(proto.replace("_min = 1", "_min = 7"));
  const controller = control();
  await expect.poll(() => controller.complaints).toContain("there is no recipe");
  await expect.poll(() => output.stderr).toMatch(/schema-mismatch.*millilitres_?min/i);
});
