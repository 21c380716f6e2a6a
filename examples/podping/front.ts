/**
 * Tells a writer of podpings what has changed, and prints whether each change was announced.
 *
 *     node build/examples/podping/front.js [PORT [PORT OF A SECOND WRITER [SECONDS]]]
 *
 * What is not answered after so many seconds (180) is told again: a writer that ended may have taken it along.
 * The second writer is told the same, but its answers are ignored. It may be slow, silent or absent
 * without any effect on the first. So a new writer can be tried beside the one in use.
 */
import process from "node:process";
import { NoAnswerError, openGanglion, Plexus, Question } from "plexo";
import { Medium, Reason } from "./podping.capnp.ts";
import { PodpingHiveTransaction, PodpingWrite, PodpingWriteError } from "./types.ts";

const [port = "9999", secondPort, seconds = "180"] = process.argv.slice(2);
const changes: readonly PodpingWrite[] = [
  { medium: Medium.PODCAST, reason: Reason.UPDATE, iri: "https://example.com/feed.xml" },
  { medium: Medium.MUSIC, reason: Reason.LIVE, iri: "https://example.com/concert.xml" },
  { medium: Medium.PODCAST, reason: Reason.UPDATE, iri: "https://example.com/not an IRI" },
  { medium: Medium.PODCAST, reason: Reason.UPDATE, iri: "https://exämple.com/フィード.xml" },
];

await using plexus = await Plexus.open(`pair://127.0.0.1:${port}`);
if (secondPort !== undefined) {
  const second = await openGanglion(`pair://127.0.0.1:${secondPort}`, {
    relevant: [PodpingWrite], // only this type passes, so no answers come from there or go there
    queue: { limit: 1_000, policy: "drop-oldest" }, // so that a full queue never delays anything
    lingerMs: 0, // and closing does not wait for the queue either
  });
  second.on("incident", () => {}); // lost messages are counted, but not worth a report
  plexus.infuse(second);
}

const Announce = new Question(PodpingWrite, PodpingHiveTransaction);
const refusals = new Map(changes.map(({ iri }) => [iri, new AbortController()]));
plexus.react(PodpingWriteError, ({ podpingWrite }) => {
  refusals.get(podpingWrite?.iri ?? "")?.abort("is refused: it is no IRI");
});

/** Asks until there is an answer. */
async function announce(change: PodpingWrite): Promise<string> {
  const signal = refusals.get(change.iri)?.signal;
  for (;;) {
    try {
      const { hiveBlockNum } = await plexus.ask(Announce, change, {
        match: ({ podpings }, { iri }) => podpings.some(({ iris }) => iris.includes(iri)),
        timeoutMs: Number(seconds) * 1_000,
        signal,
      });
      return `is announced in block ${hiveBlockNum}`;
    } catch (error) {
      if (signal?.aborted) return String(signal.reason);
      if (!(error instanceof NoAnswerError)) throw error;
    }
  }
}

await Promise.all(
  changes.map(async (change) => console.log(`${change.iri} ${await announce(change)}`)),
);
