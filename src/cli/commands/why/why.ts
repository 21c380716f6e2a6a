/** `plexo why`: finds out where the messages of a type get lost. */

import { type Ganglion, type Incident, PlexoError, Plexus } from "plexo";
import type { ExplainOptions } from "plexo/network";
import { diagnose, type Finding, Network } from "plexo/network";
import { type ComparableSchema, idOfSchema, loadSchema } from "plexo/schemas";
import { onOneLine } from "../../../util/text/one-line.ts";
import { awaitLateReplies } from "../../connect/late-replies.ts";
import { joinAsObserver, observerUrlOf } from "../../connect/observe.ts";
import { boundaryHints, otherMeshHints, programsElsewhere } from "../../connect/program-search.ts";
import { asPassive, chooseVia } from "../../connect/via.ts";
import { formatFindings } from "../../output/findings.ts";
import { LineOutput } from "../../output/line-output.ts";
import { Screen } from "../../output/screen.ts";
import { exitCodes, type Shell } from "../../shell.ts";
import { examineMachine } from "./machine-checks.ts";
import { checkPeers } from "./peer-checks.ts";

export interface WhyOptions {
  /** Transport URLs; if empty, `PLEXO_VIA` or the default applies. */
  readonly via: readonly string[];
  readonly json: boolean;
}

/** Every program replies within this time, unless it is paused. */
const replyMs = 1_500;

/**
 * Prints the findings: text on a terminal, otherwise one JSON object per line.
 * @returns 1 if something is wrong.
 * @throws {UsageError} if the topic or a URL is malformed.
 * @throws {TransportError} if the output cannot be written.
 * @throws {Interruption} while it waits for a server.
 */
export async function why(topic: string, options: WhyOptions, shell: Shell): Promise<number> {
  const urls = asPassive(chooseVia(options.via, shell.env), shell);
  const findings = await find(topic, urls, shell);
  const isWrong = findings.some(({ state }) => state === "wrong");
  const output = new LineOutput(shell.stdout);
  if (options.json || shell.stdout.isTTY !== true) {
    for (const finding of findings) void output.write(onOneLine(JSON.stringify(finding)));
  } else {
    void output.write(formatFindings(findings, new Screen(shell)));
  }
  await output.finish();
  return isWrong ? exitCodes.failed : exitCodes.done;
}

async function find(
  topic: string,
  urls: readonly string[],
  shell: Shell,
): Promise<readonly Finding[]> {
  const plexus = new Plexus({ visibility: "hidden", watches: "network" });
  const incidents: Incident[] = [];
  plexus.on("incident", (incident) => incidents.push(incident));
  try {
    // Check the topic first, so that a malformed topic opens no transport.
    plexus.statsOf(topic);
    const joined = await join(plexus, urls, shell.interruption);
    if ("cause" in joined) return [joined];
    const network = new Network(plexus);
    const discovers = urls.every((url) => /^\s*(?:multicast|mesh):/i.test(url));
    // These list only programs that are running, and their discovery ends by itself.
    const missingCount = discovers
      ? (await network.discovered()).missingCount
      : await awaitReplies(network, replyMs);
    if (missingCount !== undefined) await awaitLateReplies(network);
    const obstacles = await obstaclesAmong(network, topic);
    const known = await diagnose(network, topic, { obstacles });
    const distinct = new Map(incidents.map((each) => [each.message, each]));
    const own = [...distinct.values()].flatMap(findingOf);
    const isMissing = known.some(({ cause }) => cause.startsWith("nobody-"));
    // Messages that arrived earlier prove nothing once their sender is missing.
    const arrives = known.some(({ state, cause }) => {
      return state === "ok" || (cause === "idle" && !isMissing);
    });
    // The command's own incidents are only notes then: other programs may use the same port with
    // another key.
    if (arrives) return [...own.map((each) => ({ ...each, state: "note" }) as const), ...known];
    const places = urls.map(observerUrlOf);
    const peers = await checkPeers(places, missingCount, network.nodes.length);
    // The command's own errors explain the rest: it sees only programs that it can reach.
    const isCutOff = known.some(({ cause, state }) => cause === "connection" && state !== "note");
    const isAlone = network.nodes.length === 0;
    const searcher = { ganglia: joined, urls, args: shell.args };
    const hints = isAlone ? await programsElsewhere(searcher) : [];
    const boundaries = isMissing ? boundaryHints(searcher) : [];
    const machine =
      isMissing || isCutOff
        ? await examineMachine(joined, urls, isAlone && hints.length === 0)
        : [];
    const localProblems = [...own, ...peers, ...machine];
    if (isAlone) {
      const elsewhere = [...hints, ...boundaries].map(asElsewhere);
      return [...(localProblems.length > 0 ? localProblems : known), ...elsewhere];
    }
    // A program that seems to be missing may only be cut off by a local problem.
    const hasLocalProblem = localProblems.length > 0;
    const elsewhere = isMissing ? [...boundaries, ...(await otherMeshHints(searcher))] : [];
    return [
      ...localProblems,
      ...elsewhere.map(asElsewhere),
      ...known.map((each) => (hasLocalProblem ? asUncertain(each) : each)),
    ];
  } finally {
    await plexus.close();
  }
}

function asElsewhere(text: string): Finding {
  return { cause: "elsewhere", state: "unseen", text };
}

function asUncertain(finding: Finding): Finding {
  return finding.cause.startsWith("nobody-") ? { ...finding, state: "unseen" } : finding;
}

/**
 * @returns How many programs have not replied; undefined if that is still unknown at the timeout.
 */
async function awaitReplies(network: Network, timeMs: number): Promise<number | undefined> {
  const ready = network.discovered().then(({ missingCount }) => missingCount);
  const missingCount = await within(timeMs, ready);
  if (missingCount !== undefined || network.nodes.length === 0) return missingCount;
  // If some programs have replied, the others may only be slow.
  return await within(timeMs, ready);
}

/** Returns the ganglia, or a finding if they cannot be opened. */
async function join(
  plexus: Plexus,
  urls: readonly string[],
  interruption: AbortSignal,
): Promise<readonly Ganglion[] | Finding> {
  try {
    return await joinAsObserver(plexus, urls, interruption);
  } catch (error) {
    if (!(error instanceof PlexoError) || error.code !== "PLEXO_TRANSPORT") throw error;
    return {
      cause: "connection",
      state: "wrong",
      text: "This command cannot join the network, and a program with the same URL could not either",
      evidence: error.message,
    };
  }
}

function findingOf({ kind, reason, code, message, ganglion }: Incident): Finding | [] {
  // Of the dropped messages, only malformed ones concern other programs: they may use another key.
  const isOwn = kind === "dropped" && reason !== "malformed";
  // examineMachine reports the interface.
  if (kind === "nobody-listens" || kind === "loopback-only" || isOwn) return [];
  // One program that has crashed does not concern the others.
  if (code === "peer-silent") return [];
  return {
    cause: "connection",
    state: code === "pair-taken" || code === "peers-silent" ? "unseen" : "wrong",
    text: `Every program that connects with this URL gets this error: ${message}`,
    evidence: `this command got it at ${ganglion ?? "its transport"}`,
  };
}

/** @returns Undefined at the timeout. */
async function within<T>(timeMs: number, promise: Promise<T>): Promise<T | undefined> {
  let timer: NodeJS.Timeout | undefined;
  const timeout = new Promise<undefined>(
    (resolve) => (timer = setTimeout(resolve, timeMs, undefined)),
  );
  return await Promise.race([promise, timeout]).finally(() => clearTimeout(timer));
}

// Compares the schemas that programs announce for one type, for `plexo why`.

/** Loads the schemas of a type's senders and listeners, and returns a function that compares them. */
async function obstaclesAmong(
  network: Network,
  topic: string,
): Promise<ExplainOptions["obstacles"]> {
  const { senders = [], listeners = [] } = network.typeWithReaders(topic) ?? {};
  const schemas = new Map<string, ComparableSchema>();
  for (const { schema: announced } of [...senders, ...listeners]) {
    if (announced === undefined || schemas.has(idOfSchema(announced))) continue;
    // Skip an unreadable schema: its library may be missing, and a peer can announce any text.
    const schema = await loadSchema(announced).catch(() => undefined);
    if (schema !== undefined) schemas.set(idOfSchema(announced), schema);
  }
  return (reader, writer) => {
    const [one, other] = [schemas.get(idOfSchema(reader)), schemas.get(idOfSchema(writer))];
    return one === undefined || other === undefined ? [] : one.obstaclesFrom(other);
  };
}
