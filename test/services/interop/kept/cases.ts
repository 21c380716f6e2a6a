/**
 * Kept values beside programs that do not use them. Each case is played twice, with values that are kept and
 * followed and without: others must hear, count and report the same.
 */
import { setTimeout as passed } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { freePort } from "../../../support/free-port.ts";
import { checkSame } from "../check-same.ts";
import type { Peer } from "../peer.ts";
import type { Playable } from "../playable.ts";
import { programOfPrevious } from "../set-up/previous.ts";
import { KeptProgram } from "./program.ts";

type Transport = "pair" | "pubsub" | "multicast";
type Mode = "kept" | "plain";

/** What the other program does. One of plexo does both. */
interface Other {
  readonly hears: boolean;
  readonly sends: boolean;
  /** Whether it is a plexus of the previous release, which counts what it gets. */
  readonly counts: boolean;
  command(url: string): readonly [string, ...string[]];
}

interface Outcome {
  readonly values: readonly string[];
  readonly incidents: readonly string[];
  readonly counts: unknown;
}

const probeMs = 50;
/** Senders say each second that they are alive. The other program must get nothing of that either. */
const beatsMs = 2_500;
let probeCount = 0;

export function keptCasesOf(peers: readonly Peer[]): readonly Playable[] {
  const transports: readonly Transport[] = ["pair", "pubsub", "multicast"];
  return transports.flatMap((transport) =>
    peers.flatMap((peer) =>
      Object.entries(othersOf(peer))
        .filter(() => transport !== "multicast" || peer.name === "previous")
        .map(([what, other]) => ({
          name: `kept values; ${transport}; ${what} notices nothing of them, and what it sends is followed`,
          play: () => play(transport, other),
        })),
    ),
  );
}

function othersOf(peer: Peer): Readonly<Record<string, Other>> {
  const { name } = peer;
  if (name === "previous") {
    const command = (url: string) =>
      [process.execPath, programOfPrevious("kept"), "plain", JSON.stringify({ url })] as const;
    return { [name]: { hears: true, sends: true, counts: true, command } };
  }
  if (name === "original") {
    const command = (url: string) => [...peer.command("plexus"), JSON.stringify({ url })] as const;
    return { [name]: { hears: true, sends: true, counts: false, command } };
  }
  if (name !== "pyzmq") return {};
  const commandOf = (act: "sender" | "responder") => (url: string) =>
    [...peer.command(act), url, "string", "node"] as const;
  return {
    [`${name}, which hears,`]: {
      hears: true,
      sends: false,
      counts: false,
      command: commandOf("responder"),
    },
    [`${name}, which sends,`]: {
      hears: false,
      sends: true,
      counts: false,
      command: commandOf("sender"),
    },
  };
}

async function play(transport: Transport, other: Other): Promise<void> {
  const plain = await playOnce(transport, other, "plain");
  const kept = await playOnce(transport, other, "kept");
  checkSame("messages beside kept values", kept.values, plain.values);
  checkSame("incidents beside kept values", kept.incidents, plain.incidents);
  checkSame("counts beside kept values", [kept.counts], [plain.counts]);
}

/** @returns What the other program has heard, reported and counted. */
async function playOnce(transport: Transport, other: Other, mode: Mode): Promise<Outcome> {
  const urls = await urlsOf(transport);
  const isKept = mode === "kept";
  await using theirs = new KeptProgram("the other", other.command(urls.theirs));
  await theirs.listening();
  await using keeper = ours("the keeper", mode, urls.keeper);
  await keeper.listening();
  if (other.hears) await heard(keeper, [theirs], other);
  if (other.sends) await heard(theirs, [keeper], other);

  const first = ["a 1", "b 1", "a 2", "c 1"];
  for (const foo of first) keeper.do({ foo });
  if (isKept) {
    keeper.do({ follow: true });
    await keeper.knows(["a 2", "b 1", "c 1"]);
  }

  // Somebody comes later, and asks while the other program listens.
  await using newcomer = ours("the newcomer", mode, urls.newcomer);
  await newcomer.listening();
  await newcomer.joined(1);
  if (isKept) {
    newcomer.do({ follow: true });
    await newcomer.knows(["a 2", "b 1", "c 1"]);
    keeper.do({ withdraw: "b" });
    await newcomer.knows(["a 2", "c 1"]);
  }
  const living = ["a 2", "c 1"];
  if (other.sends) {
    // Over a pair it hears the newcomer by the keeper.
    if (transport !== "pair") await heard(theirs, [keeper, newcomer], other);
    for (const foo of ["x 1", "y 1", "x 2"]) theirs.do({ foo });
    await newcomer.arrived("x 2");
    living.push("x 2", "y 1");
    if (isKept) for (const each of [keeper, newcomer]) await each.knows(living);
  }

  await passed(beatsMs);
  if (isKept) newcomer.do({ follow: false });
  await newcomer.finish();
  keeper.do({ foo: "last 1" });
  if (other.hears) await theirs.arrived("last 1");
  else await keeper.arrived("last 1");
  const counts = other.counts ? await theirs.counts() : undefined;
  const own = other.sends && other.hears ? ["x 1", "y 1", "x 2"] : [];
  if (other.hears) checkSame("messages", theirs.values, [...first, ...own, "last 1"]);
  // Probes may be sent before anybody listens.
  const unexpected = keeper.incidents.filter((incident) => !incident.includes("unclaimed"));
  checkSame("incidents of the keeper", unexpected, []);
  // One that does not hear reports each message, but not at a certain time.
  const incidents = other.hears ? [...theirs.incidents] : [];
  return { values: [...theirs.values], incidents, counts };
}

function ours(name: string, mode: Mode, urls: readonly string[]): KeptProgram {
  const program = fileURLToPath(new URL("../peers/ours/kept.js", import.meta.url));
  const networks = urls.map((url) => JSON.stringify({ url }));
  return new KeptProgram(name, [process.execPath, program, mode, ...networks]);
}

/** Resolves when what the speaker sends arrives at the listeners. */
async function heard(
  speaker: KeptProgram,
  listeners: readonly KeptProgram[],
  { counts }: Other,
): Promise<void> {
  // Where messages are counted there are no probes, as their number is not always the same.
  if (counts) return await speaker.joined(listeners.length);
  const probe = `probe ${++probeCount}`;
  const timer = setInterval(() => speaker.do({ foo: probe }), probeMs);
  try {
    await Promise.all(listeners.map((listener) => listener.probed(probe)));
  } finally {
    clearInterval(timer);
  }
}

interface Urls {
  readonly theirs: string;
  readonly keeper: readonly string[];
  readonly newcomer: readonly string[];
}

async function urlsOf(transport: Transport): Promise<Urls> {
  if (transport === "multicast") {
    const url = `multicast://239.255.0.0/16:${await freePort()}?interface=127.0.0.1`;
    return { theirs: url, keeper: [url], newcomer: [url] };
  }
  const [one, two, three] = [await address(), await address(), await address()];
  if (transport === "pair") {
    const [near, far] = [`pair://${one}`, `pair://${two}`];
    return { theirs: near, keeper: [`${near}?bind`, `${far}?bind`], newcomer: [far] };
  }
  return {
    theirs: `pubsub://${one}?peers=${two},${three}`,
    keeper: [`pubsub://${two}?peers=${one},${three}`],
    newcomer: [`pubsub://${three}?peers=${one},${two}`],
  };
}

async function address(): Promise<string> {
  return `127.0.0.1:${await freePort()}`;
}
