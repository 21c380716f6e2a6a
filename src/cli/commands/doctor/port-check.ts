/** Checks whether a TCP port is free to listen on. */
import { createServer } from "node:net";
import process from "node:process";
import type { Finding } from "./finding.ts";
import { describeHolders, holdersOf } from "./port-holders.ts";

export interface Port {
  readonly number: number;
  /**
   * Whether the user asked for this port. Otherwise it is a default port, which a plexo program may
   * be using.
   */
  readonly isWanted: boolean;
}

export async function examinePort({ number, isWanted }: Port): Promise<Finding> {
  const holders = holdersOf("tcp", number);
  const isTaken = holders === undefined ? await isInUse(number) : holders.length > 0;
  const details = { protocol: "tcp", port: number, ...(holders && { holders }) };
  if (!isTaken) return { check: "port", state: "ok", text: `TCP port ${number} is free`, details };
  const who = holders && describeHolders(holders);
  return {
    check: "port",
    state: isWanted ? "wrong" : "note",
    text: `TCP port ${number} is taken: no other program can listen there`,
    evidence: who ?? "the system refuses it (EADDRINUSE)",
    remedy:
      who === undefined
        ? `see who has it (${holderCommand(number)}) and stop it, or use another port`
        : "stop it, or use another port",
    details,
  };
}

export function holderCommand(port: number, platform: string = process.platform): string {
  return platform === "win32" ? `netstat -ano | findstr :${port}` : `lsof -i :${port}`;
}

/**
 * Binds the port for a moment. This is a last resort, because a program that starts just then
 * fails.
 */
function isInUse(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once("error", (error: NodeJS.ErrnoException) => resolve(error.code === "EADDRINUSE"));
    server.listen({ port, exclusive: true }, () => server.close(() => resolve(false)));
  });
}
