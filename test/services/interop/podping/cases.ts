/** Podpings: the programs of plexo's example with those of other implementations, in both roles. */
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { freePort } from "../../../support/free-port.ts";
import { RunningProgram } from "../../../support/running-program.ts";
import { checkSame } from "../check-same.ts";
import type { Peer } from "../peer.ts";
import type { Playable } from "../playable.ts";
import { Program } from "../program.ts";

/** A podping, as the programs write it in a line. */
interface Write {
  readonly medium: number;
  readonly reason: number;
  readonly iri: string;
}

type Answer = { readonly refused: Write } | { readonly announced: Write };

const writes: readonly Write[] = [
  { medium: 1, reason: 0, iri: "https://a.example/feed.xml" },
  { medium: 18, reason: 2, iri: "https://exämple.例え/🎙" },
  { medium: 1, reason: 1, iri: "https://a.example/no IRI" },
];
/** What plexo's front writes, and what it prints for the refused one. */
const ofOurFront = {
  iris: [
    "https://example.com/feed.xml",
    "https://example.com/concert.xml",
    "https://example.com/not an IRI",
    "https://exämple.com/フィード.xml",
  ],
  refused: "https://example.com/not an IRI is refused: it is no IRI",
};

/** The cases for all peers that have the schemas. */
export function podpingCasesOf(peers: readonly Peer[]): readonly Playable[] {
  return peers
    .filter(({ name }) => name === "original" || name === "rust")
    .flatMap((peer) => [
      { name: `podping; front of ${peer.name}, writer of ours`, play: () => atOurWriter(peer) },
      { name: `podping; front of ours, writer of ${peer.name}`, play: () => atTheirWriter(peer) },
    ]);
}

/**
 * Tests a peer's front with plexo's writer. The writer keeps answering it while another front waits,
 * which takes its place in the end.
 */
async function atOurWriter(peer: Peer): Promise<void> {
  const port = `${await freePort()}`;
  await using writer = ended(new RunningProgram("examples/podping/writer", [port]));
  await writer.program.prints("waiting for podpings");
  await using front = start(peer, "podping_front", `pair://127.0.0.1:${port}`);
  await front.listening();
  await converse(front, 1);

  await using other = ended(new RunningProgram("examples/podping/front", [port]));
  await writer.program.prints("was refused");
  await converse(front, 2);
  // After an unknown answer, the front would have ended with an error.
  await front.finish();
  checkPrinted(await other.program.ended);
}

async function converse(front: Program, times: number): Promise<void> {
  front.tell(...writes.map((write) => ({ write })));
  await front.arrived(times * writes.length);
  const answers = front.values.slice(-writes.length).map((value) => textOf(value as Answer));
  const expected = writes.map((write) =>
    textOf(write.iri.includes(" ") ? { refused: write } : { announced: write }),
  );
  checkSame("answers, sorted", answers.sort(), expected.sort());
}

/**
 * Tests plexo's front with a peer's writer, and a second writer that accepts the connection but never
 * sends anything.
 */
async function atTheirWriter(peer: Peer): Promise<void> {
  const port = `${await freePort()}`;
  const silent = createServer((socket) => socket.on("error", () => {})).listen(0, "127.0.0.1");
  try {
    await once(silent, "listening");
    // "as": the server listens at a port.
    const { port: silentPort } = silent.address() as AddressInfo;
    await using writer = start(peer, "podping_writer", `pair://127.0.0.1:${port}?bind`);
    await writer.listening();
    await using front = ended(
      new RunningProgram("examples/podping/front", [port, `${silentPort}`]),
    );
    checkPrinted(await front.program.ended);
    const iris = writer.values.map((value) => (value as Write).iri);
    // The front sends its requests concurrently, and each waits for a responder's offer on its own.
    checkSame("IRIs at the writer, sorted", iris.sort(), [...ofOurFront.iris].sort());
    await writer.finish();
  } finally {
    silent.close();
  }
}

function checkPrinted(lines: readonly string[]): void {
  const expected = ofOurFront.iris.map((iri) =>
    iri.includes(" ") ? ofOurFront.refused : `${iri} is announced`,
  );
  const printed = lines.map((line) => line.replace(/ in block \d+$/, ""));
  checkSame("lines of our front, sorted", printed.sort(), expected.sort());
}

function start(peer: Peer, program: "podping_front" | "podping_writer", url: string): Program {
  const [file, ...before] = peer.command(program);
  return new Program(`${peer.name}, the ${program},`, [file, ...before, url]);
}

/** Makes sure that a program ends, whatever happens. */
function ended(program: RunningProgram): AsyncDisposable & { readonly program: RunningProgram } {
  return {
    program,
    async [Symbol.asyncDispose]() {
      program.kill();
      await program.ended.catch(() => {});
    },
  };
}

/** Compares only the content, because peers write the keys in different orders. */
function textOf(answer: Answer): string {
  const { medium, reason, iri } = "refused" in answer ? answer.refused : answer.announced;
  return `${"refused" in answer ? "refused" : "announced"} ${medium} ${reason} ${iri}`;
}
