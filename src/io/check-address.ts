/** Validates socket addresses. Separate from `address.ts`, because checking a path needs Node. */
import { resolve } from "node:path";
import { wrongArgument } from "../util/checks/arguments.ts";
import { UsageError } from "../util/errors.ts";
import { allHosts, type IpcAddress, portMax, type StreamAddress } from "./address.ts";

/**
 * The longest path that fits `sun_path` of a `sockaddr_un` with its terminating NUL: 108 bytes on
 * Linux (unix(7)), 104 on macOS and the BSDs (unix(4)). Node truncates a longer path, and so would
 * use a different file.
 */
export const pathBytesMax: number = process.platform === "linux" ? 107 : 103;

/**
 * Returns the address with an absolute path.
 * @throws {UsageError} if the host is empty, or the port or the path is invalid.
 */
export function checkAddress(address: StreamAddress): StreamAddress {
  if (typeof address !== "object" || address === null) {
    throw wrongArgument("the address", address, "{ host, port } or { path }");
  }
  if (address.path !== undefined) {
    checkPathAlone(address);
    return { path: checkPath(address.path) };
  }
  const { host, port } = address;
  const isHost = typeof host === "string" && host !== "";
  if (isHost && Number.isInteger(port) && port >= 0 && port <= portMax) return address;
  throw new UsageError(
    `address ${host}:${port}: it needs a host, and a port from 0 to ${portMax}`,
    {
      details: { host, port, portMax },
    },
  );
}

/**
 * Like `checkAddress`, for an address to connect to, where port 0 and `*` are invalid.
 * @throws {UsageError}
 */
export function checkRemoteAddress(address: StreamAddress): StreamAddress {
  const checked = checkAddress(address);
  if (checked.host === allHosts) {
    throw new UsageError(
      "the host * only works for listening, where it means all local addresses; name the host to connect to",
      { details: { host: checked.host } },
    );
  }
  if (checked.port !== 0) return checked;
  throw new UsageError(
    `invalid port 0 for a connection to ${checked.host}; port 0 only works for listening, where it selects any free port`,
    { details: { host: checked.host, port: 0 } },
  );
}

/** Rejects an address that has both a path and a host or port, which only untyped code can pass. */
function checkPathAlone({ path, host, port }: IpcAddress): void {
  if (host === undefined && port === undefined) return;
  throw new UsageError(
    `an address of path ${path} has host ${host} and port ${port}, too; give { host, port } or { path }`,
    { details: { path, host, port } },
  );
}

function checkPath(given: string): string {
  if (typeof given !== "string") throw wrongArgument("the path of an address", given, "a string");
  if (process.platform === "win32") {
    throw pathError(given, "Node has no Unix-domain sockets on Windows; use TCP on 127.0.0.1");
  }
  if (given === "") throw pathError(given, "it is empty");
  if (given.startsWith("@") || given.startsWith("\0")) {
    const file = `./@${given.slice(1)}`;
    throw pathError(given, `abstract names are not supported; a file of that name is ${file}`);
  }
  // A lone surrogate would reach the system as a different character.
  if (/[\0\p{Surrogate}]/u.test(given)) throw pathError(given, "no file can have such a name");
  const path = resolve(given);
  const byteCount = Buffer.byteLength(path);
  if (byteCount <= pathBytesMax) return path;
  throw pathError(path, `it has ${byteCount} bytes, and the limit is ${pathBytesMax}`);
}

function pathError(path: string, why: string): UsageError {
  return new UsageError(`path ${JSON.stringify(path)} is not a valid socket path: ${why}`, {
    details: { path, pathBytesMax },
  });
}
