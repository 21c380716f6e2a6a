import { createServer } from "node:net";
import { openGanglion, Plexus } from "plexo";
import { describe, expect, onTestFinished, test } from "vitest";
import { Batch } from "../../../examples/podping/batch.ts";
import { isIri } from "../../../examples/podping/iri.ts";
import { Medium, Reason } from "../../../examples/podping/podping.capnp.ts";
import { PodpingWrite } from "../../../examples/podping/types.ts";
import { freePort } from "../../support/free-port.ts";
import { needs } from "../../support/platform.ts";
import { RunningProgram } from "../../support/running-program.ts";

function start(name: string, ...args: readonly string[]): RunningProgram {
  const program = new RunningProgram(`examples/podping/${name}`, args);
  onTestFinished(() => program.kill());
  return program;
}

const answers = [
  "https://example.com/concert.xml is announced",
  "https://example.com/feed.xml is announced",
  "https://example.com/not an IRI is refused: it is no IRI",
  "https://exämple.com/フィード.xml is announced",
];

function withoutBlocks(lines: readonly string[]): readonly string[] {
  return lines.map((line) => line.replace(/ in block \d+$/, "")).sort();
}

test("the demo starts a writer and a front, and ends when everything is answered", async () => {
  const demo = start("demo", `${await freePort()}`);
  const lines = await demo.ended;
  expect(withoutBlocks(lines)).toEqual(expect.arrayContaining(answers));
  // The front may connect before the writer listens, and reports that.
  const refused = /^.*(PlexoIncident: a connection|--trace-warnings).*\n/gm;
  expect(demo.complaints.replace(refused, "")).toBe("");
});

describe("a second writer does not disturb the first one", () => {
  test("if it accepts the connection and never sends anything", async () => {
    const silent = createServer((socket) => socket.on("error", () => {}));
    onTestFinished(() => void silent.close());
    const secondPort = await freePort();
    await new Promise<void>((resolve) => silent.listen(secondPort, "127.0.0.1", resolve));
    await expectAnswers(`${secondPort}`);
  });

  test("if it answers as well", async () => {
    const secondPort = `${await freePort()}`;
    const second = start("writer", secondPort);
    await second.prints("waiting");
    // The front ends with the first writer's replies, and drops what the second has not got by then.
    await expectAnswers(secondPort, () => second.prints("refused"));
  });
});

/** @param meanwhile The first writer is paused until it has resolved. */
async function expectAnswers(secondPort: string, meanwhile?: () => Promise<void>): Promise<void> {
  needs("POSIX signals");
  const port = `${await freePort()}`;
  const writer = start("writer", port);
  await writer.prints("waiting");
  writer.kill("SIGSTOP");
  const front = start("front", port, secondPort);
  await meanwhile?.();
  writer.kill("SIGCONT");
  expect(withoutBlocks(await front.ended)).toEqual(answers);
  expect(front.complaints).toBe("");
  writer.kill("SIGTERM");
  await writer.ended;
  expect(writer.complaints).toBe("");
}

test("a front tells a new writer what the one before it has not answered", async () => {
  const port = `${await freePort()}`;
  const dying = new Plexus({ ganglia: [await openGanglion(`pair://127.0.0.1:${port}?bind`)] });
  const taken = new Promise((resolve) => dying.react(PodpingWrite, resolve));
  const front = start("front", port, "1", "1");
  await taken;
  await dying.close();
  start("writer", port);
  expect(withoutBlocks(await front.ended)).toEqual(answers);
});

test.each([
  "https://a.example/1",
  "https://exämple.例え/🎙?a=%C3%A4#b",
  "urn:isbn:1",
  "https://example.org:99999/feed.xml",
  "https://user:word@[2001:db8::1]:80?a=/?",
  "https://[v1.a:b]/",
  "https://",
  "a:",
  "a:/b//c",
  "a:?\u{e000}",
])("RFC 3987, 2.2: %s is an IRI", (text) => {
  expect(isIri(text)).toBe(true);
});

test.each([
  "",
  "feed.xml",
  "//a.example",
  "https://a b",
  "a:\n",
  "a:b\n",
  "a:%zz",
  "a:<b>",
  "ſ:b",
  "https://example.org/feed.xml?tags[]=news",
  "https://example.org/feed.xml#a#b",
  "https://user@host@example.org/feed.xml",
  "https://example.org:80a/",
  "https://[1:2]/",
  "https://[fe80::1%25eth0]/",
  "a:\u{e000}",
  "a:\u{fdd0}",
  "a:\u{1ffff}",
  "a:\ud800",
  `https://example.org/${"a".repeat(10_000)}<`,
])("RFC 3987, 2.2: %s is no IRI", (text) => {
  expect(isIri(text)).toBe(false);
});

test("a batch has each IRI once, and a podping for each medium and reason", () => {
  const batch = new Batch();
  for (const iri of ["a:1", "a:2", "a:1"]) {
    batch.add({ medium: Medium.PODCAST, reason: Reason.UPDATE, iri });
  }
  batch.add({ medium: Medium.MUSIC, reason: Reason.LIVE, iri: "a:1" });
  expect(batch.count).toBe(3);
  expect(batch.take(5n)).toMatchObject([
    { medium: Medium.PODCAST, reason: Reason.UPDATE, iris: ["a:1", "a:2"], sessionId: 5n },
    { medium: Medium.MUSIC, reason: Reason.LIVE, iris: ["a:1"], sessionId: 5n },
  ]);
  expect(batch.count).toBe(0);
});
