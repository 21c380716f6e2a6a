/** The options of `plexo console`. */
import type { TimePoint } from "../../time-span.ts";
import type { ServerOptions } from "./server-module.ts";

/** In the form that commander returns. */
export interface ConsoleFlags {
  readonly via?: readonly string[];
  readonly port?: number;
  readonly host: string;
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

export function serverOptionsOf({ host, port, historyMb }: ConsoleFlags): ServerOptions {
  return {
    host,
    port: port ?? portDefault,
    portCount: port === undefined ? portsMax : 1,
    historyBytesMax: historyMb === undefined ? undefined : historyMb * 2 ** 20,
  };
}
