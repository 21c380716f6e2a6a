/** Connects to a listening program with that program's own URL and CURVE key file. */
import { type Ganglion, openGanglion, UsageError } from "plexo";
import type { CurveOptions } from "plexo/curve";
import { type UrlListener, withoutParameter } from "../../plexus/openable.ts";
import { segment } from "./listen.ts";
import { openConnected } from "./via.ts";

/**
 * Connects to a program that listens. A key file in the URL is probably the program's own, which
 * has the server's public key as its own key rather than in a `server` line.
 * @throws {UsageError} if a URL is malformed, or the program does not admit a client that uses the
 *   program's own keys.
 */
export async function connectToListener({
  url,
  peersUrl,
  address,
}: UrlListener): Promise<Ganglion> {
  const file = new URLSearchParams(url.split("?")[1]).get("curve");
  if (file === null || file === "") return await openConnected(url, { segment });
  // Loaded lazily, because most URLs have no keys.
  const { curve, readCurveFile } = await import("plexo/curve");
  const options = await readCurveFile(file);
  const client = asClient(options, address);
  if (client !== undefined) {
    return await openGanglion(withoutParameter(url, "curve"), {
      segment,
      curve: await curve(client),
    });
  }
  // The program's peers admit its key, and forward its description.
  if (peersUrl !== undefined) return await openGanglion(peersUrl, { segment });
  if (options.servers?.["*"] !== undefined) return await openGanglion(url, { segment });
  throw notAdmittedError(file, options, { url, address });
}

/**
 * Derives client options from a server's key file: the file's own public key is the server key.
 * @returns Undefined if the server does not admit its own key as a client.
 */
function asClient(options: CurveOptions, address: string): CurveOptions | undefined {
  const { keys, clients = [], servers = {} } = options;
  // The file already names this server: it is a client's file, or was prepared for inspection.
  if (Object.hasOwn(servers, address)) return options;
  if (!clients.includes("*") && !clients.includes(keys.publicKey)) return undefined;
  return { ...options, servers: { ...servers, [address]: keys.publicKey } };
}

function notAdmittedError(
  file: string,
  { keys }: CurveOptions,
  { url, address }: Pick<UrlListener, "url" | "address">,
): UsageError {
  const bare = withoutParameter(url, "curve");
  const clientUrl = `${bare}${bare.includes("?") ? "&" : "?"}curve=FILE`;
  return new UsageError(
    `the program at ${address} admits only the clients in its key file ${file}; use the key file of ` +
      `one of them: ${clientUrl}; or add the line "client ${keys.publicKey} look" to ${file}, and restart the program`,
    { details: { file, address } },
  );
}
