/** The memory that several histories share. */
import { UsageError } from "plexo";
import type { Declaration } from "../../catalog/declared-types.ts";
import { limits, Thinning } from "./limits.ts";
import { Pool } from "./pool.ts";
import { Schemas } from "./schemas.ts";

export const bytesMaxDefault: number = 256 * 2 ** 20;
const bytesMaxMin = 2 ** 20;
/** Each type can have this much, however many there are. */
const typeBytesMin = 32 * 1024;

export interface StoreOptions {
  /** The memory for messages, plots, keys and schemas. Default: 256 MiB; at least 1 MiB. */
  readonly bytesMax?: number | undefined;
  /** The parts of it that messages and plots may take. */
  readonly shares?: { readonly messages: number; readonly series: number } | undefined;
  /** True if its messages can be read again. A type then keeps all of them or none, which is faster. */
  readonly isSummary?: boolean | undefined;
  /** True if its events come from a monitor, in the order of their arrival. */
  readonly isLive?: boolean | undefined;
  /** The types of a server, by topic. Their `staleAfterMs` makes gaps in plots. */
  readonly declarations?: ReadonlyMap<string, Declaration> | undefined;
}

export class Store {
  readonly isSummary: boolean;
  readonly isLive: boolean;
  readonly declarations: StoreOptions["declarations"];
  readonly thinning: Thinning = new Thinning();
  readonly schemas: Schemas;
  readonly pools: Readonly<Record<"messages" | "series" | "keys", Pool>>;
  readonly typesMax: number;
  readonly storedBytesMax: number;

  /** @throws {UsageError} if `bytesMax` is too small. */
  constructor({
    bytesMax = bytesMaxDefault,
    shares,
    isSummary = false,
    isLive = false,
    declarations,
  }: StoreOptions) {
    if (!(Number.isFinite(bytesMax) && bytesMax >= bytesMaxMin)) {
      throw new UsageError(`a history of ${bytesMax} bytes, at least ${bytesMaxMin} needed`);
    }
    this.isSummary = isSummary;
    this.isLive = isLive;
    this.declarations = declarations;
    this.typesMax = Math.min(limits.typesMax, bytesMax / typeBytesMin);
    this.storedBytesMax = Math.min(limits.storedBytesMax, bytesMax / 16);
    this.schemas = new Schemas(0.07 * bytesMax);
    this.pools = {
      messages: new Pool((shares?.messages ?? 0.5) * bytesMax),
      series: new Pool((shares?.series ?? 0.3) * bytesMax),
      keys: new Pool(0.13 * bytesMax),
    };
  }
}
