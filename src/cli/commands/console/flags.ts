/** The options of `plexo console`. */

import type { ServerOptions } from "../../../server/console/server.ts";
import type { TimePoint } from "../../time-span.ts";

/** In the form that commander returns. */
export interface ConsoleFlags {
  readonly via?: readonly string[];
  readonly port?: number;
  readonly host: string;
  readonly tokenFile?: string;
  readonly open: boolean;
  readonly readOnly?: boolean;
  readonly allowRemoteWrites?: boolean;
  readonly historyMb?: number;
  readonly recordDir?: string;
  readonly recordMb?: number;
  readonly from?: TimePoint;
  readonly to?: TimePoint;
  readonly quiet?: boolean;
}

export const portDefault = 5590;
export const recordMbDefault = 1024;
/** How many ports are tried if none is given. */
const portsMax = 100;

export async function serverOptionsOf(flags: ConsoleFlags): Promise<ServerOptions> {
  const { host, port, historyMb, tokenFile } = flags;
  const { obtainToken } = await import("../../connect/token-file.ts");
  return {
    token: tokenFile === undefined ? undefined : await obtainToken(tokenFile),
    host,
    port: port ?? portDefault,
    portCount: port === undefined ? portsMax : 1,
    historyBytesMax: historyMb === undefined ? undefined : historyMb * 2 ** 20,
  };
}
