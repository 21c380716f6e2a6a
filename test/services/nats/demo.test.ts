/** The demo and an example work over a NATS server, only by a different URL. */
import { expect, onTestFinished, test } from "vitest";
import { RunningProgram } from "../../support/running-program.ts";
import { startServer } from "./server.ts";

function start(file: string, ...args: readonly string[]): RunningProgram {
  const program = new RunningProgram(file, args);
  onTestFinished(() => program.kill());
  return program;
}

test.each([
  ["a server", ""],
  ["a stream", "?stream=DEMO"],
])("the demo over %s: every message has arrived once and in order", async (_, query) => {
  const server = await startServer({ jetstream: true });
  const demo = start("demo/main", "--forever", "--via", `nats://${server.address}${query}`);
  await demo.prints("has joined");
  demo.kill("SIGINT");
  expect(await demo.ended).toContain(
    "All arrived, once each and in order, at everyone who takes it.",
  );
  expect(demo.complaints).toBe("");
});

test("the example `anywhere`: both programs hear each other", async () => {
  const server = await startServer();
  const programs = ["A", "B"].map((tank) =>
    start("examples/anywhere", `nats://${server.address}`, tank),
  );
  for (const program of programs) {
    for (const tank of ["A", "B"]) await program.prints(`tank ${tank}: 11.4 °C`);
    expect(program.complaints).toBe("");
  }
});
