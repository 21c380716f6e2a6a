/**
 * Loads the console's server. It is a program of its own, built from console/server, so its types are
 * repeated here; a test in test/types compares the two.
 */
import type { Plexus } from "plexo";
import type { readSchema } from "../../payload/schema-reader.ts";

export interface ServerModule {
  readonly startConsole: (options: {
    readonly plexus: Plexus;
    readonly places: readonly string[];
    readonly urls: readonly string[];
    readonly host: string;
    readonly port: number;
    readonly portCount: number;
    readonly readOnlyReason: string | undefined;
    readonly allowsRemoteWrites: boolean;
    readonly historyBytesMax: number | undefined;
    readonly readSchema: typeof readSchema;
    readonly troubles: () => readonly string[];
  }) => Promise<{
    readonly url: string;
    readonly isLoopback: boolean;
    readonly readOnlyReason: string | undefined;
    close(): Promise<void>;
  }>;
}

/** The field `imports` of package.json resolves `specifier`. Compilers do not follow a variable. */
export async function loadServer(specifier = "#console"): Promise<ServerModule> {
  return (await import(specifier)) as ServerModule;
}
