/**
 * Loads the console's server. It is a program of its own, built from console/server, so its types are
 * repeated here; a test in test/unit/types compares the two.
 */
import type { RequestListener } from "node:http";
import type { Plexus } from "plexo";
import type { Monitor, MonitorEvent } from "plexo/monitor";
import type { Recording } from "plexo/record";
import type { readSchema } from "../../payload/schema-reader.ts";

export interface ServerOptions {
  readonly token: string | undefined;
  readonly host: string;
  readonly port: number;
  readonly portCount: number;
  readonly historyBytesMax: number | undefined;
}

export interface RunningConsole {
  readonly url: string;
  readonly isLoopback: boolean;
  readonly readOnlyReason: string | undefined;
  close(): Promise<void>;
}

export interface SharedMonitor {
  readonly monitor: Monitor;
  subscribe(onEvent: (event: MonitorEvent) => void): void;
}

export interface NetworkOptions {
  readonly plexus: Plexus;
  readonly shared?: SharedMonitor | undefined;
  readonly places: readonly string[];
  readonly urls: readonly string[];
  readonly readOnlyReason: string | undefined;
  readonly muteReason: string | undefined;
  readonly allowsRemoteWrites: boolean;
  readonly record:
    | {
        readonly folder: string;
        readonly bytesMax: number;
        readonly onEnd: (status: { readonly path: string; readonly error?: string }) => void;
      }
    | undefined;
  readonly isBridge?: boolean;
  readonly readSchema: typeof readSchema;
  readonly troubles: () => readonly string[];
}

export interface LogOptions {
  readonly recording: Recording;
  readonly reopen: (signal: AbortSignal) => Promise<Recording>;
  readonly names: readonly string[];
  readonly span: { readonly fromMs?: number; readonly toMs?: number };
}

export interface OwnLogOptions extends Pick<LogOptions, "reopen" | "names"> {
  readonly problem: () => string | undefined;
}

export interface MountedConsole {
  serves(path: string): boolean;
  readonly handle: RequestListener;
  close(): Promise<void>;
}

export interface ServerModule {
  readonly mountConsole: (options: {
    readonly token: string;
    readonly readToken: string | undefined;
    readonly network: NetworkOptions;
    readonly ownLog: OwnLogOptions | undefined;
    readonly historyBytesMax: number;
  }) => Promise<MountedConsole>;
  readonly startConsole: (
    options: ServerOptions & {
      readonly network?: NetworkOptions | undefined;
      readonly log?: LogOptions | undefined;
    },
  ) => Promise<RunningConsole>;
}

/** The field `imports` of package.json resolves `specifier`. Compilers do not follow a variable. */
export async function loadServer(specifier = "#console"): Promise<ServerModule> {
  return (await import(specifier)) as ServerModule;
}
