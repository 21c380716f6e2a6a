/** `plexo ls` and `plexo nodes`: who is on the network, and which types they exchange. */
import { type Network, type NetworkNode, type NetworkType, placesOf } from "plexo/network";
import { firstEnd } from "./end.ts";
import { countText } from "./quantity.ts";
import { RowOutput } from "./row-output.ts";
import { exitCodes, type Shell } from "./shell.ts";
import type { Column } from "./table.ts";
import { Unrated } from "./unrated.ts";
import { lookAtNetwork, tellNothing, type ViewOptions } from "./view.ts";

export interface LookOptions extends ViewOptions {
  /** Goes on until the user interrupts it. */
  readonly watch: boolean;
  readonly json: boolean;
}

/** What is printed, and how it is found. */
interface View<Row extends object> {
  readonly columns: readonly Column<Row>[];
  /** The member that tells rows apart. */
  readonly key: keyof Row & string;
  readonly rows: (network: Network) => readonly Row[];
  /** What programs report a little later; nothing if it is absent. */
  readonly missing?: (network: Network) => { readonly isEmpty: boolean };
  /** Printed if there is none. */
  readonly nothing: string;
}

interface TypeRow {
  readonly topic: string;
  /** Names of plexuses. */
  readonly senders: readonly string[];
  /** True if messages arrive from a program that does not describe itself. */
  readonly hasUnknownSender: true | undefined;
  readonly listeners: readonly string[];
  readonly perSecond: number | undefined;
  /** Of all senders together, since each began. */
  readonly sentCount: number;
  /** ISO 8601. */
  readonly lastSent: string | undefined;
  readonly schema: NetworkType["schema"];
}

const typeColumns: readonly Column<TypeRow>[] = [
  { title: "type", cell: ({ topic }) => topic },
  { title: "senders", cell: (row) => (row.hasUnknownSender ? ["(unknown)"] : row.senders) },
  { title: "listeners", cell: ({ listeners }) => listeners },
  {
    title: "messages/s",
    cell: ({ perSecond }) => (perSecond === undefined ? "-" : countText(perSecond)),
    isNumber: true,
    isExtra: true,
  },
  {
    title: "sent",
    cell: (row) => (row.hasUnknownSender ? "-" : row.sentCount.toLocaleString("en")),
    isNumber: true,
    isExtra: true,
  },
];

const nodeColumns: readonly Column<NetworkNode>[] = [
  { title: "name", cell: ({ name }) => name },
  { title: "host", cell: ({ host }) => host || "-" },
  { title: "types", cell: ({ typeCount }) => `${typeCount}`, isNumber: true },
  { title: "plexo", cell: ({ version }) => version, isExtra: true },
  { title: "runtime", cell: ({ runtime }) => runtime, isExtra: true },
  { title: "transports", cell: placesOf },
];

/**
 * Prints the types that somebody sends or listens to.
 * @param pattern Only those that match.
 * @returns The exit code.
 * @throws {UsageError} if a URL is malformed. @throws {TransportError} if a transport cannot be opened, or
 *   the output cannot be written.
 */
export async function ls(pattern: string, options: LookOptions, shell: Shell): Promise<number> {
  return await look(
    {
      columns: typeColumns,
      key: "topic",
      rows: (network) => {
        const names = new Map(network.nodes.map(({ id, name }) => [id, name]));
        return network.matching(pattern).map((type) => rowOf(type, names));
      },
      missing: (network) => new Unrated(network, pattern),
      nothing: "no types are used",
    },
    options,
    shell,
  );
}

/** Prints the plexuses that are there. See `ls`. */
export async function nodes(options: LookOptions, shell: Shell): Promise<number> {
  const view: View<NetworkNode> = {
    columns: nodeColumns,
    key: "id",
    rows: (network) => network.nodes,
    nothing: "no programs were found",
  };
  return await look(view, options, shell);
}

/** By then, programs have reported what they did not know at first. */
const lateMsMax = 700;
/** Time between attempts to find that they have. */
const checkMs = 50;

async function look<Row extends object>(
  { columns, key, rows, missing, nothing }: View<Row>,
  { json, watch, ...options }: LookOptions,
  shell: Shell,
): Promise<number> {
  const output = new RowOutput(columns, { json, key }, shell);
  await lookAtNetwork(options, output.shell, async (network, places) => {
    const first = rows(network);
    if (!options.quiet && first.length === 0) tellNothing(nothing, places, output.shell);
    const late = missing?.(network);
    if (watch) {
      output.update(first);
      await follow(network, () => output.update(rows(network)), output);
    } else if (late?.isEmpty === false) {
      if (output.canReplace) output.update(first);
      await untilEmpty(late);
    }
    await output.finish(rows(network));
  });
  return exitCodes.done;
}

/** Resolves when nothing is missing any more, or after `lateMsMax`. */
async function untilEmpty(missing: { readonly isEmpty: boolean }): Promise<void> {
  const endMs = performance.now() + lateMsMax;
  while (!missing.isEmpty && performance.now() < endMs) {
    await new Promise((resolve) => setTimeout(resolve, checkMs));
  }
}

const updateMs = 250;

/** Calls `update` after changes, until the user interrupts it or the reader of `output` has left. */
async function follow(
  network: Network,
  update: () => void,
  output: Pick<RowOutput<object>, "isBehind" | "readerGone" | "shell">,
): Promise<void> {
  const { stdout, interruption } = output.shell;
  const sizeNow = (): string => `${stdout.columns} ${stdout.rows}`;
  let size = sizeNow();
  let isNew = false;
  // Many come together, so that they are only noted here.
  const changes = network.on("change", () => {
    isNew = true;
  });
  const timer = setInterval(() => {
    if (output.isBehind || (!isNew && size === sizeNow())) return;
    isNew = false;
    size = sizeNow();
    update();
  }, updateMs);
  try {
    await firstEnd(output.readerGone, interruption, {});
  } finally {
    clearInterval(timer);
    changes.unsubscribe();
  }
}

function rowOf(type: NetworkType, names: ReadonlyMap<string, string>): TypeRow {
  const { topic, hasUnknownSender, perSecond, lastSent, schema } = type;
  const namesOf = (uses: readonly { readonly node: string }[]): string[] =>
    uses.map(({ node }) => names.get(node) ?? node).sort();
  return {
    topic,
    senders: namesOf(type.senders),
    hasUnknownSender,
    listeners: namesOf(type.listeners),
    perSecond,
    sentCount: type.senders.reduce((sum, { sentCount }) => sum + sentCount, 0),
    lastSent: lastSent?.toISOString(),
    schema,
  };
}
