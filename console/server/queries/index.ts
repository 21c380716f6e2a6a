/** Answers the page's queries from a history, and from the network if there is one. */
import type { Network } from "plexo/network";
import type { Input, Output, Queries, Status } from "../../api.ts";
import type { History } from "../history/index.ts";
import { hasGone } from "../history/programs.ts";
import { code } from "./code.ts";
import { Context } from "./context.ts";
import { detail } from "./detail.ts";
import { graph } from "./graph.ts";
import { messages } from "./messages.ts";
import { plot } from "./plot.ts";
import { rows } from "./rows.ts";
import { timeline } from "./timeline.ts";
import { Trees } from "./tree.ts";
import { values } from "./values.ts";
import { Explainer } from "./why.ts";

export interface QueriesOptions {
  readonly history: History;
  /** Absent for a recording. "Now" is then the time of the last event. */
  readonly network?: Network | undefined;
  /** `Monitor.id`. The console's own plexus is hidden, so no event gives its name. */
  readonly ownId?: string | undefined;
  /** `Monitor.nowMs`. Default: the system's clock. */
  readonly clock?: (() => number) | undefined;
  readonly places: readonly string[];
  readonly urls?: readonly string[] | undefined;
  readonly readOnlyReason?: string | undefined;
  readonly troubles: () => readonly string[];
}

/** Only `why` and `code` wait, for libraries. */
export type QueryHandlers = {
  readonly [Name in keyof Queries]: (
    input: Input<Name>,
  ) => Name extends "why" | "code" ? Promise<Output<Name>> : Output<Name>;
};

export function createQueries(
  options: QueriesOptions,
  context: Context = new Context(options.history, options.network, options.ownId, options.clock),
): QueryHandlers {
  const { history, network } = options;
  const trees = new Trees(context);
  const explainer = network && new Explainer(network);
  return {
    status: () => statusOf(context, options, trees.typeCount),
    tree: (query) => trees.query(query),
    rows: (query) => rows(context, query),
    type: (query) => detail(context, query),
    values: (query) => values(context, query),
    plot: (query) => plot(context, query),
    messages: (query) => messages(context, query),
    graph: (query) => graph(context, query),
    why: async ({ topic }) => (await explainer?.explain(topic)) ?? [],
    timeline: (query) => timeline([history], context, query),
    code: (query) => code(context, query),
  };
}

function statusOf(context: Context, options: QueriesOptions, typeCount: number): Status {
  const { history, network, firstMs, nowMs } = context;
  const { places, urls, readOnlyReason } = options;
  const programs = history.programs.at(nowMs);
  const running = programs.filter((each) => !hasGone(each));
  const placeOf = ({ name, host }: { name: string; host: string }): string => `${name} ${host}`;
  // A program that has restarted is no longer missing.
  const latest = new Map(running.map((each) => [placeOf(each), each.id]));
  const silent = programs.filter(
    (each) =>
      each.status === "silent" &&
      !history.programs.isRestart(each.id, latest.get(placeOf(each)), nowMs),
  );
  const silentCount = new Set(silent.map(placeOf)).size;
  return {
    places,
    ...(urls !== undefined && { urls }),
    isRecording: network === undefined,
    ...(readOnlyReason !== undefined && { readOnlyReason }),
    firstMs,
    nowMs,
    programCount: running.length + silentCount,
    silentCount,
    typeCount,
    perSecond: history.rate.perSecond(nowMs),
    lostCount: history.lostCount,
    thinning: history.thinning.sentences,
    troubles: options.troubles(),
  };
}
