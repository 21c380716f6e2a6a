/** `plexo ls` and `plexo nodes`: list the message types and the programs on a network. */

import { type Network, type NetworkNode, type NetworkType } from "plexo/network";
import { idOfSchema } from "plexo/schemas";
import { placesOf } from "../../../inspect/network/network.ts";
import {
  reportNothingFound,
  type ViewOptions,
  withNetworkView,
} from "../../connect/network-view.ts";
import { countText } from "../../output/quantity.ts";
import { RowOutput } from "../../output/row-output.ts";
import type { Column } from "../../output/table.ts";
import { exitCodes, type Shell } from "../../shell.ts";
import { waitForStop } from "../../stop-reason.ts";
import { PendingRates } from "./pending-rates.ts";

export interface ListOptions extends ViewOptions {
  /** Keep updating until the user interrupts the command. */
  readonly watch: boolean;
  readonly json: boolean;
}

/** The columns of a listing, and the source of its rows. */
interface Listing<Row extends object> {
  readonly columns: readonly Column<Row>[];
  /** The member that identifies a row. */
  readonly key: keyof Row & string;
  readonly rows: (network: Network) => readonly Row[];
  /** Tracks data that programs report a little later; absent if there is no such data. */
  readonly missing?: (network: Network) => { readonly isEmpty: boolean };
  /** Printed if there are no rows. */
  readonly emptyText: string;
}

interface TypeRow {
  readonly topic: string;
  /** Names of plexuses. */
  readonly senders: readonly string[];
  /** True if messages arrive from a program that does not describe itself. */
  readonly hasUnknownSender: true | undefined;
  readonly listeners: readonly string[];
  readonly perSecond: number | undefined;
  /** The total of all senders, since each started. */
  readonly sentCount: number;
  /** ISO 8601. */
  readonly lastSent: string | undefined;
  readonly schema: NetworkType["schema"];
  /** The number of different schemas, if there are several. */
  readonly versions: number | undefined;
  readonly kept: NetworkType["kept"];
}

const typeColumns: readonly Column<TypeRow>[] = [
  {
    title: "type",
    cell: ({ topic, versions }) => (versions ? `${topic} (${versions} versions)` : topic),
  },
  { title: "senders", cell: (row) => (row.hasUnknownSender ? ["(unknown)"] : row.senders) },
  { title: "listeners", cell: ({ listeners }) => listeners },
  { title: "kept", cell: keptText, isExtra: true },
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

function keptText({ kept }: TypeRow): string {
  if (kept === undefined) return "-";
  const { hasKeys, keyCount, isDurable } = kept;
  const keys = keyCount === 1 ? "1 key" : `${keyCount.toLocaleString("en")} keys`;
  return `${hasKeys ? keys : "yes"}${isDurable ? ", durable" : ""}`;
}

const nodeColumns: readonly Column<NetworkNode>[] = [
  { title: "name", cell: ({ name }) => name },
  { title: "host", cell: ({ host }) => host || "-" },
  { title: "types", cell: ({ typeCount }) => `${typeCount}`, isNumber: true },
  { title: "plexo", cell: ({ version }) => version, isExtra: true },
  { title: "runtime", cell: ({ runtime }) => runtime, isExtra: true },
  { title: "transports", cell: placesOf },
];

/**
 * Prints the types that have a sender or a subscriber.
 * @param pattern Selects the topics to print.
 * @returns The exit code.
 * @throws {UsageError} if a URL is malformed. @throws {TransportError} if a transport cannot be opened, or
 *   the output cannot be written.
 */
export async function ls(pattern: string, options: ListOptions, shell: Shell): Promise<number> {
  return await printListing(
    {
      columns: typeColumns,
      key: "topic",
      rows: (network) => {
        const names = new Map(network.nodes.map(({ id, name }) => [id, name]));
        return network.matching(pattern).map((type) => rowOf(type, names));
      },
      missing: (network) => new PendingRates(network, pattern),
      emptyText: "no types are used",
    },
    options,
    shell,
  );
}

/** Prints the plexuses on the network. See `ls`. */
export async function nodes(options: ListOptions, shell: Shell): Promise<number> {
  const listing: Listing<NetworkNode> = {
    columns: nodeColumns,
    key: "id",
    rows: (network) => network.nodes,
    emptyText: "no programs were found",
  };
  return await printListing(listing, options, shell);
}

/** How long to wait for data that programs report late, such as rates. */
const lateMsMax = 700;
/** How often to check for that data. */
const pollMs = 50;

async function printListing<Row extends object>(
  { columns, key, rows, missing, emptyText }: Listing<Row>,
  { json, watch, ...options }: ListOptions,
  shell: Shell,
): Promise<number> {
  const output = new RowOutput(columns, { json, key }, shell);
  await withNetworkView(options, output.shell, async (network, places) => {
    const first = rows(network);
    if (!options.quiet && first.length === 0) reportNothingFound(emptyText, places, output.shell);
    const late = missing?.(network);
    if (watch) {
      output.update(first);
      await watchChanges(network, () => output.update(rows(network)), output);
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
  const deadlineMs = performance.now() + lateMsMax;
  while (!missing.isEmpty && performance.now() < deadlineMs) {
    await new Promise((resolve) => setTimeout(resolve, pollMs));
  }
}

const updateMs = 250;

/**
 * Calls `update` after changes, until the user interrupts the command or the output pipe is closed.
 */
async function watchChanges(
  network: Network,
  update: () => void,
  output: Pick<RowOutput<object>, "isBehind" | "readerGone" | "shell">,
): Promise<void> {
  const { stdout, interruption } = output.shell;
  const sizeNow = (): string => `${stdout.columns} ${stdout.rows}`;
  let size = sizeNow();
  let hasChanged = false;
  // Changes come in bursts, so only set a flag here.
  const changes = network.on("change", () => {
    hasChanged = true;
  });
  const timer = setInterval(() => {
    if (output.isBehind || (!hasChanged && size === sizeNow())) return;
    hasChanged = false;
    size = sizeNow();
    update();
  }, updateMs);
  try {
    await waitForStop(output.readerGone, interruption, {});
  } finally {
    clearInterval(timer);
    changes.unsubscribe();
  }
}

function rowOf(type: NetworkType, names: ReadonlyMap<string, string>): TypeRow {
  const { topic, hasUnknownSender, perSecond, lastSent, schema, kept } = type;
  const namesOf = (uses: readonly { readonly node: string }[]): string[] =>
    uses.map(({ node }) => names.get(node) ?? node).sort();
  const schemas = [...type.senders, ...type.listeners].flatMap((use) => use.schema ?? []);
  const { size } = new Set(schemas.map(idOfSchema));
  return {
    topic,
    senders: namesOf(type.senders),
    hasUnknownSender,
    listeners: namesOf(type.listeners),
    perSecond,
    sentCount: type.senders.reduce((sum, { sentCount }) => sum + sentCount, 0),
    lastSent: lastSent?.toISOString(),
    schema,
    versions: size > 1 ? size : undefined,
    kept,
  };
}
