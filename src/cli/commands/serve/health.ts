/** Reports whether each part of `plexo serve` works: at `/health`, and as a metric. */
import type { IncomingMessage, ServerResponse } from "node:http";
import { waitAtMost } from "../../../core/wait-at-most.ts";
import { type Sample, textOf } from "../../../inspect/metric-text.ts";
import { isSameSecret } from "../../../io/websocket-listener.ts";
import type { Catalog } from "../../../server/catalog/catalog.ts";
import { tokenOf } from "../../../server/http/access.ts";
import { Problem } from "../../../server/http/problem.ts";
import { SentStore } from "../../../server/store/sent-store.ts";
import { report, type Shell } from "../../shell.ts";
import type { Tokens } from "./access.ts";

export interface Part {
  /** Without credentials. */
  readonly name: string;
  /** Undefined while it works. */
  problem(): string | undefined;
}

interface Watched {
  readonly partsNow: () => readonly Part[];
  /** A 200 waits for it, because a rolling deploy then stops the next server. It never rejects. */
  readonly caughtUp: () => Promise<void>;
}

/** After this time, `/health` responds with 503 instead of waiting. */
const catchUpMsMax = 10_000;
const stillReading =
  "still reading the durable values; they turn stale if all other servers stop now";

/** Fails while the server has not read the durable values from a NATS bucket. */
export class BucketPart implements Part {
  readonly name = "bucket";
  /** The part is listed only after a failure, because most servers have no bucket. */
  #hasFailed = false;
  #caughtUp: Promise<void> | undefined;
  /** How many catch-ups have exceeded `catchUpMsMax` and are still running. */
  #overdueCount = 0;
  readonly #catalog: Catalog;
  readonly #shell: Shell;

  /** @param opened Resolves when the transports are open. */
  constructor(catalog: Catalog, shell: Shell, opened: Promise<unknown>) {
    this.#catalog = catalog;
    this.#shell = shell;
    this.#caughtUp = opened.then(
      () => this.#catchUp(),
      () => {},
    );
  }

  get isListed(): boolean {
    return this.problem() !== undefined || this.#hasFailed;
  }

  problem(): string | undefined {
    const problem = SentStore.of(this.#catalog.plexus)?.bucketProblem;
    if (problem === undefined) return this.#overdueCount > 0 ? stillReading : undefined;
    this.#hasFailed = true;
    this.#caughtUp = undefined;
    return problem;
  }

  /** After a failure it waits again, because values that were read late must be shared too. */
  caughtUp(): Promise<void> {
    this.#caughtUp ??= this.#catchUp();
    return this.#caughtUp;
  }

  /** Waits until the server shares the durable values. Call it once the transports are open. */
  async #catchUp(): Promise<void> {
    let isPending = true;
    const end = (): void => void (isPending = false);
    const ended = this.#catalog.recordsShared().then(end, end);
    await waitAtMost(catchUpMsMax, ended);
    if (!isPending) return;
    this.#hasFailed = true;
    this.#overdueCount += 1;
    void ended.then(() => (this.#overdueCount -= 1));
    report(this.#shell, stillReading);
  }
}

export function healthMetricsOf(parts: readonly Part[]): string {
  const samples = parts.map((part): Sample => [{ part: part.name }, part.problem() ? 0 : 1]);
  return textOf("plexo_serve_part_ok", "gauge", "Whether a part of plexo serve works", samples);
}

export async function respondWithHealth(
  request: IncomingMessage,
  response: ServerResponse,
  { partsNow, caughtUp }: Watched,
  { token, readToken }: Tokens,
): Promise<void> {
  const given = tokenOf(request, undefined) ?? "";
  if (![token, readToken].some((each) => each !== undefined && isSameSecret(each, given))) {
    const { json } = new Problem(401, "unauthorized", 'send "Authorization: Bearer TOKEN"');
    const headers = { "content-type": "application/problem+json", "www-authenticate": "Bearer" };
    return void response.writeHead(401, headers).end(json);
  }
  if (partsNow().every((part) => part.problem() === undefined)) await caughtUp();
  const parts = partsNow().map((part) => {
    const problem = part.problem();
    return { name: part.name, isOk: problem === undefined, problem };
  });
  const isOk = parts.every((part) => part.isOk);
  const headers = { "content-type": "application/json", "cache-control": "no-store" };
  response.writeHead(isOk ? 200 : 503, headers).end(`${JSON.stringify({ isOk, parts })}\n`);
}
