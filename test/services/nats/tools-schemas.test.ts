/** The tools read a stream by the schema of a sender that has ended. */
import { readFile } from "node:fs/promises";
import { exportTables, openRecording, record } from "plexo/record";
import { expect, test } from "vitest";
import { TestShell } from "../../support/cli/shell.ts";
import { startProgram } from "../../support/console/network.ts";
import { heat, heatWith } from "../../support/heat.ts";
import { temporaryPath } from "../../support/recording-files.ts";
import { startServer } from "./server.ts";

test("echo and an export read a stored message by its own schema, not by a subscriber's", async () => {
  const server = await startServer({ jetstream: true });
  const url = `nats://${server.address}?stream=BREWERY`;
  const [Old, New] = [heatWith({ actual: 2 }), heatWith({ target: 2, actual: 3 })];
  const sender = await startProgram("probe", url);
  await sender.transmit(Old, heat({ actual: 20 }), { confirm: true });
  await sender.flush();
  await sender.close();
  (await startProgram("panel", url)).react(New, () => {});

  const fromStart = `${url}&from=all`;
  const { stdout } = await new TestShell().run(
    "echo",
    Old.name,
    "--count",
    "1",
    "--via",
    fromStart,
  );
  expect(JSON.parse(stdout).value).toEqual({ tank: "A", actual: 20 });

  const path = await temporaryPath();
  const logger = await startProgram("logger", fromStart, { watches: "messages" });
  const recorder = await record(logger, { path, topics: [Old.name] });
  await expect.poll(() => recorder.status.messageCount, { timeout: 15_000 }).toBe(1);
  await recorder.close();
  await exportTables(await openRecording(path), { path: `${path}.csv` });
  expect(await readFile(`${path}.csv`, "utf8")).toMatch(/"tank","actual"\r\n.*"A",20\r\n$/);
});
