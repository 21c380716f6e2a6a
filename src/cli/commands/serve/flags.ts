/** The options of `plexo serve`, in the form that commander returns. */

export const storeDefault = "plexo-store";

export interface ServeFlags {
  readonly log?: string;
  readonly maxSize?: number;
  readonly flushEvery?: number;
  readonly store?: string;
  readonly historyMb: number;
  readonly messageMax?: number;
  readonly host: string;
  readonly port: number;
  readonly tokenFile?: string;
  readonly readTokenFile?: string;
  readonly publishTokenFile?: string;
  readonly publishByGet?: readonly string[];
  readonly staleAfter?: number;
  readonly cert?: string;
  readonly key?: string;
  readonly origin?: readonly string[];
  readonly topic?: readonly string[];
  readonly ignore?: readonly string[];
  readonly answer?: readonly string[];
  readonly types?: readonly string[];
  readonly routes?: string;
  readonly name: string;
  readonly printUnit?: boolean;
  readonly quiet?: boolean;
}
