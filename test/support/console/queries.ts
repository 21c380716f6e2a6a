/** The console's queries on a single history, without the pauses that make them asynchronous. */
import type { Network } from "plexo/network";
import type { Input, Plot } from "../../../src/server/console/api.ts";
import type { History } from "../../../src/server/console/history/index.ts";
import { Context } from "../../../src/server/console/queries/context.ts";
import { detail } from "../../../src/server/console/queries/detail.ts";
import { graph } from "../../../src/server/console/queries/graph.ts";
import { presentQueries } from "../../../src/server/console/queries/index.ts";
import { messages } from "../../../src/server/console/queries/messages.ts";
import { plotSteps, spanOf } from "../../../src/server/console/queries/plot.ts";
import { rowOf } from "../../../src/server/console/queries/rows.ts";
import { timeline } from "../../../src/server/console/queries/timeline.ts";
import { values } from "../../../src/server/console/queries/values.ts";

export function createQueries(history: History, network?: Network) {
  const context = new Context(history, network, undefined);
  return {
    ...presentQueries(context, { places: [], troubles: () => [] }),
    rows: ({ rows, atMs }: Input<"rows">) =>
      rows.map((row) => rowOf(context, row, atMs, [context])),
    type: (query: Input<"type">) => detail(context, query),
    values: (query: Input<"values">) => values(context, query),
    messages: (query: Input<"messages">) => messages(context, query),
    graph: (query: Input<"graph">) => graph(context, query),
    timeline: (query: Input<"timeline">) => timeline([history], context, query),
    plot(query: Input<"plot">): Plot {
      for (const steps = plotSteps([context], query, spanOf(query, context)); ; ) {
        const step = steps.next();
        if (step.done === true) return step.value;
      }
    },
  };
}
