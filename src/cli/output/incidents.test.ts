import { PassThrough } from "node:stream";
import { type Incident, Plexus } from "plexo";
import { describe, expect, test } from "vitest";
import { readBufferedText } from "../../../test/support/buffered-text.ts";
import type { Shell } from "../shell.ts";
import { IncidentPrinter, reportIncidents } from "./incidents.ts";

function makePrinter(): { lines: string[]; clock: { nowMs: number }; printer: IncidentPrinter } {
  const lines: string[] = [];
  const clock = { nowMs: 0 };
  const printer = new IncidentPrinter(
    (line) => lines.push(line),
    () => clock.nowMs,
  );
  return { lines, clock, printer };
}

const incident: Incident = { kind: "connection-lost", message: "it failed" };

describe("IncidentPrinter", () => {
  test("a line has the message, and the topic unless the message contains it", () => {
    const { lines, printer } = makePrinter();
    printer.add(incident);
    printer.add({ ...incident, topic: "dev.T.json", ganglion: "pair://h:1" });
    printer.add({ ...incident, message: "dev.T.json failed", topic: "dev.T.json", ganglion: "h" });
    expect(lines).toEqual([
      "it failed",
      "it failed (dev.T.json, pair://h:1)",
      "dev.T.json failed (h)",
    ]);
  });

  test("five lines are printed in a second, and the others counted", () => {
    const { lines, clock, printer } = makePrinter();
    for (let index = 0; index < 100; index++) printer.add(incident);
    expect(lines).toHaveLength(5);
    clock.nowMs = 999;
    printer.add(incident);
    expect(lines).toHaveLength(5);
    clock.nowMs = 1_000;
    printer.add(incident);
    expect(lines.slice(5)).toEqual(["96 more incidents are not shown", "it failed"]);
  });

  test("what has not been printed yet is printed, however many lines this second has had", () => {
    const { lines, printer } = makePrinter();
    for (let index = 0; index < 9; index++) printer.add(incident);
    printer.add({ ...incident, message: "something else failed" });
    expect(lines.slice(5)).toEqual(["something else failed"]);
  });

  test("incidents that were only counted are reported at the end, once", () => {
    const { lines, printer } = makePrinter();
    for (let index = 0; index < 6; index++) printer.add(incident);
    printer.flush();
    printer.flush();
    expect(lines.slice(5)).toEqual(["1 more incidents are not shown"]);
  });
});

test("that nobody reacts is told once for each transport, not for the plexus as well", () => {
  const plexus = new Plexus();
  const stderr = new PassThrough();
  const flush = reportIncidents(plexus, { stderr, env: {} } as unknown as Shell, { quiet: false });
  const nobody = { kind: "nobody-listens", message: "nobody reacts to a.B.json so far" } as const;
  plexus.report({ ...nobody, ganglion: plexus.name });
  plexus.report({ ...nobody, ganglion: "pair" });
  flush();
  expect(readBufferedText(stderr)).toBe("plexo: nobody reacts to a.B.json so far (pair)\n");
});

test("a bridge reports what it does not forward, but no topic without a subscriber", () => {
  const plexus = new Plexus();
  const stderr = new PassThrough();
  const shell = { stderr, env: {} } as unknown as Shell;
  reportIncidents(plexus, shell, { quiet: false, isBridge: true });
  const unclaimed = { kind: "dropped", reason: "unclaimed", topic: "a.B.json" } as const;
  plexus.report({ ...unclaimed, message: "unwanted", ganglion: "pubsub://a:1" });
  plexus.report({ ...unclaimed, message: "ignored", ganglion: "mqtt://a", cause: new Error("") });
  expect(readBufferedText(stderr)).toMatch(/^plexo: ignored.*\n$/);
});

test("that a pair brings messages for somebody else is told once", () => {
  const plexus = new Plexus();
  const stderr = new PassThrough();
  reportIncidents(plexus, { stderr, env: {} } as unknown as Shell, { quiet: false });
  const stray = {
    kind: "dropped",
    reason: "unclaimed",
    message: "",
    ganglion: "pair://a:1",
  } as const;
  for (const topic of ["a.B.json", "a.C.json"]) plexus.report({ ...stray, topic });
  expect(readBufferedText(stderr)).toMatch(
    /^plexo: this command is now the only peer of pair:\/\/a:1: .* a\.B\.json\n$/,
  );
});
