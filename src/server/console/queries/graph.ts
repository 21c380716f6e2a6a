/** Who sends and receives each type. */
import type { TypeListener } from "plexo/network";
import type { Trouble } from "../../../inspect/network/network.ts";
import type { Graph, GraphLink, GraphProgram, GraphType, Input } from "../api.ts";
import { partsOf } from "../history/topic-parts.ts";
import type { Context, KnownType } from "./context.ts";
import { areNear, isMisspelt } from "./near-names.ts";
import { responderIdsOf } from "./requests.ts";

/** The id of the program that stands for all non-plexo clients. */
const unknownId = "non-plexo";
const nearMax = 5;
/** Programs report about once a second. */
const recentMs = 5_000;

export function graph(context: Context, query: Input<"graph">): Graph {
  const atMs = context.momentOf(query.atMs);
  const known = query.topic === undefined ? context.types : around(context, query.topic);
  const types = known.map((type) => graphTypeOf(context, type, atMs));
  const ids = types.flatMap((each) =>
    [...each.senders, ...each.receivers].map((link) => link.program),
  );
  if (query.topic === undefined) {
    const present = context.history.programs.at(atMs).filter(({ status }) => status !== "closed");
    ids.push(...present.map(({ id }) => id));
    types.sort((one, other) => (one.topic < other.topic ? -1 : 1));
  }
  const programs = [...new Set(ids)].map((id) => programOf(context, id, atMs));
  programs.sort(
    (one, other) => one.name.localeCompare(other.name) || one.id.localeCompare(other.id),
  );
  return { programs, types };
}

/** A type, and those with nearly its name. Two types that both work are no mistake. */
function around(context: Context, topic: string): readonly KnownType[] {
  const type = context.typeOf(topic);
  if (type === undefined) return [];
  const near = context.types.filter((each) => {
    // The subscriber of a misspelt name has been stopped, probably to correct it.
    if (context.network !== undefined && !each.live && !each.past?.messageCount) return false;
    return (lacksSide(type) || lacksSide(each)) && areNear(topic, each.topic);
  });
  return [type, ...near.slice(0, nearMax)];
}

function lacksSide({ past, live }: KnownType): boolean {
  if (live === undefined) return !past?.messageCount;
  return live.listeners.length === 0 || (live.senders.length === 0 && !past?.messageCount);
}

function graphTypeOf(context: Context, type: KnownType, atMs: number): GraphType {
  const { namespace, name } = partsOf(type.topic);
  const keyOf = ({ program }: GraphLink): string => `${context.labelOf(program)} ${program}`;
  const byName = (one: GraphLink, other: GraphLink): number => (keyOf(one) < keyOf(other) ? -1 : 1);
  const senders = sendersOf(context, type, atMs).toSorted(byName);
  return {
    topic: type.topic,
    namespace,
    name,
    senders,
    receivers: receiversOf(context, type, senders, atMs).toSorted(byName),
  };
}

function sendersOf(
  context: Context,
  { past, live }: KnownType,
  atMs: number,
): readonly GraphLink[] {
  const { programs } = context.history;
  const links = new Map<string, GraphLink>();
  for (const { node } of live?.senders ?? []) {
    if (programs.statusOf(node, atMs) !== undefined || programs.nameOf(node) === undefined) {
      links.set(node, { program: node, state: "ok" });
    }
  }
  for (const { id, rate, firstMs } of past?.lines.senders.values() ?? []) {
    const status = programs.statusOf(id, atMs)?.status;
    const perSecond = rate.perSecond(atMs);
    // A sender that never describes itself is shown only while it sends.
    if (firstMs > atMs || status === "closed" || (status === undefined && perSecond === 0))
      continue;
    const program = id ?? unknownId;
    links.set(
      program,
      status === "silent" ? { program, state: "silent" } : { program, perSecond, state: "ok" },
    );
  }
  const all = [...links.values()];
  // A program that has restarted replaces its silent predecessor.
  const isReplaced = ({ program }: GraphLink): boolean =>
    all.some(
      (other) =>
        context.labelOf(other.program) === context.labelOf(program) &&
        programs.isRestart(program, other.program, atMs),
    );
  return all.filter((link) => link.state === "ok" || !isReplaced(link));
}

/** Events do not name subscribers. For the past, these are today's subscribers that ran then. */
function receiversOf(
  context: Context,
  type: KnownType,
  senders: readonly GraphLink[],
  atMs: number,
): readonly GraphLink[] {
  const { network, history } = context;
  const { topic, live, past } = type;
  if (live === undefined) {
    return responderIdsOf(context, type, atMs).map((program) => ({ program, state: "ok" }));
  }
  const perSecond = past?.perSecond(atMs) ?? 0;
  const troubles = live.listeners.length === 0 ? [] : (network?.troubles(topic) ?? []);
  const hasSender = senders.some(({ state }) => state === "ok") || live.hasUnknownSender === true;
  return live.listeners.flatMap((listener): GraphLink | [] => {
    const { node: program, answerTopic } = listener;
    if (history.programs.nameOf(program) && !history.programs.statusOf(program, atMs)) return [];
    if (refuses(listener, troubles, atMs)) return { program, state: "broken" };
    // Responders share the requests, and wait for them.
    if (answerTopic !== undefined) return { program, state: "ok" };
    if (hasSender) return { program, perSecond, state: "ok" };
    if (past?.messageCount) return { program, state: "silent" };
    return { program, state: isMisspelt(context, topic) ? "broken" : "ok" };
  });
}

/** Whether a filter keeps the messages from a subscriber, or it has lately failed to decode them. */
function refuses(listener: TypeListener, troubles: readonly Trouble[], atMs: number): boolean {
  if (listener.withheldFrom.length > 0 && listener.deliveredCount === 0) return true;
  return troubles.some(({ node, what, last }) => {
    const isCurrent = listener.deliveredCount === 0 || Math.abs(atMs - last.getTime()) < recentMs;
    return node === listener.node && what === "undecodable" && isCurrent;
  });
}

function programOf(context: Context, id: string, atMs: number): GraphProgram {
  const program = context.history.programs.statusOf(id, atMs);
  return {
    id,
    name: context.labelOf(id === unknownId ? undefined : id),
    host: program?.host ?? context.network?.nodes.find((each) => each.id === id)?.host ?? "",
    ...(program?.status === "silent" && { silentSinceMs: program.sinceMs ?? program.timeMs }),
  };
}
