/** Answers the queries about the present, from its history and from the network if there is one. */
import type { Network } from "plexo/network";
import type { Queries, Status } from "../api.ts";
import type { Handlers } from "../calls.ts";
import { hasGone } from "../history/programs.ts";
import { code } from "./code.ts";
import type { Context } from "./context.ts";
import { overview } from "./overview/index.ts";
import { Trees } from "./tree.ts";
import { Explainer } from "./why.ts";

export interface QueriesOptions {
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

export type PresentQueries = Pick<Queries, "status" | "tree"> &
  Handlers<"overview" | "why" | "code">;

export function presentQueries(context: Context, options: QueriesOptions): PresentQueries {
  const trees = new Trees(context);
  const explainer = context.network && new Explainer(context.network);
  return {
    status: () => statusOf(context, options, trees.typeCount),
    tree: (query) => trees.query(query),
    overview: (query) => overview(context, query),
    why: async ({ topic }) => (await explainer?.explain(topic)) ?? [],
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
    thinning: history.thinning.sentences(),
    troubles: options.troubles(),
  };
}
