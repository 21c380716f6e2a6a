/**
 * Scenes in which both a pair and pub/sub connect a plexus of this package with one of the original.
 */
import type { Program } from "../program.ts";
import { checkKinds, checkTimes, echoGuardMs, type InteropScene, tell, textsOf } from "./scene.ts";
import type { Stage } from "./stage.ts";

const count = 100;
/** The maximum time from the first message to the last copy, without the waits for a processor. */
const stormMsMax = 2_000;
/**
 * With more messages at once, the time is not limited, because many copies wait at the original when
 * forwarding pauses.
 */
const boundedCountMax = 100;

/** The options of plexo's two ganglia: for the pair, and for pub/sub. */
type Options = readonly [object, object];

type Ends = Readonly<Record<"ours" | "original", Program>>;

async function open(stage: Stage, [ofPair, ofPubSub]: Options): Promise<Ends> {
  const [pair, pubsub] = [await stage.pair(), await stage.pubsub()];
  const ours = await stage.plexus("ours", { ...pair[0], ...ofPair }, { ...pubsub[0], ...ofPubSub });
  const original = await stage.plexus("original", pair[1], pubsub[1]);
  await stage.joined();
  return { ours, original };
}

const labelled: InteropScene = {
  what:
    "two links, one segment here: no storm; what ours sends arrives once, and comes back twice, as " +
    "the original sends it; what the original sends arrives by both links",
  needs: ["original"],
  play: async (stage) => {
    const lan = { segment: "lan" };
    const { ours, original } = await open(stage, [lan, lan]);
    const [here, there] = [textsOf("of ours", count), textsOf("of the original", count)];
    tell(ours, here);
    tell(original, there);
    await stage.quiet();
    checkTimes("the original", original, [
      [here, 1],
      [there, 1],
    ]);
    checkTimes("ours", ours, [
      [here, 1 + 2],
      [there, 2],
    ]);
    checkKinds(ours, []);
  },
};

const guarded: InteropScene = {
  what: "the same with echoGuardMs: one of the two that come back is taken for an echo",
  needs: ["original"],
  play: async (stage) => {
    const lan = { segment: "lan", echoGuardMs };
    const { ours, original } = await open(stage, [lan, lan]);
    const here = textsOf("of ours", count);
    tell(ours, here);
    await stage.quiet();
    checkTimes("the original", original, [[here, 1]]);
    checkTimes("ours", ours, [[here, 1 + 1]]);
    checkKinds(ours, ["dropped echo"]);
  },
};

const incapable: InteropScene = {
  what: "two links, of which ours does not take the type by one: transmit succeeds, each message once",
  needs: ["original"],
  play: async (stage) => {
    const picky = { ignored: ["dev.plexo.test.Foo.*"] };
    const { ours, original } = await open(stage, [picky, {}]);
    const [here, there] = [textsOf("of ours", count), textsOf("of the original", count)];
    tell(ours, here);
    tell(original, there);
    await stage.quiet();
    for (const [who, program] of Object.entries({ ours, original })) {
      checkTimes(who, program, [
        [here, 1],
        [there, 1],
      ]);
    }
    // These are the copies that the original sends over the other link.
    checkKinds(ours, ["dropped unclaimed"]);
  },
};

/** @param sender The plexus that sends the first message. The original sends it over the pair, too. */
function oneSidedStorm(sender: "original" | "third"): InteropScene {
  return {
    what:
      `two links, no segment, pub/sub leads only here, one message from the ${sender}: a storm whose ` +
      "copies come by pub/sub, that ours ends, and tells of",
    needs: ["original"],
    isStorm: true,
    play: async (stage) => {
      const pair = await stage.pair();
      const [near, far, alone] = await stage.pubsubWithThird();
      const ours = await stage.plexus("ours", pair[0], near);
      const original = await stage.plexus("original", pair[1], far);
      const third = await stage.plexus("original", alone);
      await stage.joined();
      const start = (): void => tell({ original, third }[sender], ["ale"]);
      const measured = await endOfStorm(stage, { ours, original }, start);
      await checkRepeats(stage, [
        [third, ours, 1],
        [original, ours, 2],
      ]);
      return measured;
    },
  };
}

/** @param sender The plexus that sends the messages that start the storm. */
function storm(sender: keyof Ends, texts: readonly string[]): InteropScene {
  const what = texts.length === 1 ? "one message" : `${texts.length} messages`;
  return {
    what: `two links, no segment, ${what} from ${sender}: a storm, that ours ends, and tells of`,
    needs: ["original"],
    isStorm: true,
    play: async (stage) => {
      const ends = await open(stage, [{}, {}]);
      const isBounded = texts.length <= boundedCountMax;
      const start = (): void => tell(ends[sender], texts);
      const measured = await endOfStorm(stage, ends, start, isBounded);
      checkToldOf(ends.ours);
      const { ours, original } = ends;
      // Messages use both links. What the original receives on one link, it sends back on the other,
      // twice.
      await checkRepeats(stage, [
        [ours, original, 2],
        [ours, ours, 1 + 4],
        [original, ours, 2],
      ]);
      return measured;
    },
  };
}

/**
 * Calls `start`, and resolves with the measured times when the storm is over.
 * @throws {Error} (rejects) if the storm should be short, but lasts too long.
 */
async function endOfStorm(
  stage: Stage,
  ends: Ends,
  start: () => void,
  isBounded = true,
): Promise<string> {
  const stopwatch = stage.stopwatch();
  start();
  await ends.ours.reported("forwarding-paused");
  const pausedMs = stopwatch.elapsedMs();
  await stage.quiet();
  const overMs = stopwatch.elapsedMs(stage.lastArrivalMs);
  const ownMs = stopwatch.ownMs(stage.lastArrivalMs);
  const copies = [ends.ours, ends.original].map(({ values }) => values.length);
  const [paused, over, own] = [pausedMs, overMs, ownMs].map(Math.round);
  const measured =
    `paused after ${paused} ms, over after ${over} ms, ${own} of them its own, ` +
    `heard ${copies.join(" and ")} times`;
  if (!isBounded || ownMs <= stormMsMax) return measured;
  throw new Error(`at most ${stormMsMax} ms of its own are allowed to the storm: ${measured}`);
}

/** Checks that the incident names both ganglia. */
function checkToldOf({ incidents }: Program): void {
  const paused = incidents.find(({ kind }) => kind === "forwarding-paused");
  if (["pair://", "pubsub://"].every((name) => paused?.message.includes(name))) return;
  throw new Error(`not both ganglia are named in: ${paused?.message}`);
}

/**
 * A plexus that sends the same text repeatedly, one that hears it, and the minimum number of times for
 * each.
 */
type Repeats = readonly (readonly [sender: Program, hearer: Program, times: number])[];

/** Checks that text which is sent several times also arrives several times, even after a storm. */
async function checkRepeats(stage: Stage, wanted: Repeats): Promise<void> {
  for (const [index, [sender, hearer, times]] of wanted.entries()) {
    const text = `20.0 for the ${index}th time`;
    tell(sender, [text, text, text, text, text]);
    await stage.quiet();
    const heard = hearer.values.filter((value) => value === text).length;
    if (heard >= 5 * times) continue;
    throw new Error(`5 equal messages were heard ${heard} times, and not ${5 * times}`);
  }
}

export const twoLinks: readonly InteropScene[] = [
  labelled,
  guarded,
  incapable,
  oneSidedStorm("third"),
  oneSidedStorm("original"),
  storm("ours", ["ale"]),
  storm("original", ["ale"]),
  storm("ours", textsOf("of ours", 100)),
  storm("original", textsOf("of the original", 100)),
  storm("ours", textsOf("of ours", 1_000)),
  storm("original", textsOf("of the original", 1_000)),
];
