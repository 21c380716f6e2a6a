/** A gateway, a subscriber of the varied types behind it, and a folder with the OpenAPI document. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import process from "node:process";
import { expect, onTestFinished } from "vitest";
import { Bubble, openSite, Pour, Temperature } from "../../integration/http/site.ts";
import { run } from "../../support/set-up/process.ts";
import { variedTypes } from "../../support/varied-types.ts";

export async function openClientSite(isDeclared: boolean) {
  const types = [...variedTypes.map(({ neuron }) => neuron), Temperature, Bubble, Pour];
  const site = await openSite(isDeclared ? { types } : {});
  const received = new Map<string, unknown>();
  for (const { name, neuron } of variedTypes)
    site.program.react(neuron, (value) => void received.set(name, value));
  site.program.state(Temperature);
  site.program.answer(Pour, ({ litres }) => ({ left: litres }));
  await site.program.react(Bubble, () => {}).ready;
  const documentOf = async () => (await site.call("/openapi.json")).text;
  for (const part of ["/ask/", Bubble.name]) await expect.poll(documentOf).toContain(part);

  const cwd = mkdtempSync(join(tmpdir(), "plexo-clients-"));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const write = (name: string, text: string) => writeFileSync(join(cwd, name), text);
  write("openapi.json", await documentOf());
  const inFolder = (file: string, ...args: string[]) => {
    const PATH = `${process.env["PATH"]}:${dirname(file)}`;
    const env = {
      ...process.env,
      PATH,
      PYTHONPATH: cwd,
      PYTHONDONTWRITEBYTECODE: "1",
      no_proxy: `127.0.0.1,${process.env["no_proxy"] ?? ""}`,
    };
    // tsc and schemathesis report on their standard output.
    return run(file, args, { cwd, env }).catch(({ message, cause }: Error) => {
      throw new Error(`${message}\n${(cause as { stdout?: string }).stdout}`);
    });
  };
  return { ...site, received, cwd, write, run: inFolder };
}
