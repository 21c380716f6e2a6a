/** Lists the host's network interfaces and their addresses. */
import { type NetworkInterfaceInfo, networkInterfaces } from "node:os";
import { getSystemErrorMap } from "node:util";
import { TransportError } from "../util/errors.ts";
import { explainSystemError } from "./system-error.ts";

/**
 * The addresses of each interface, by its name.
 * @throws {TransportError} if the system cannot list them, mostly because too many files are open.
 */
export function hostInterfaces(): ReadonlyMap<string, readonly NetworkInterfaceInfo[]> {
  try {
    return new Map(Object.entries(networkInterfaces()).map(([name, all = []]) => [name, all]));
  } catch (cause) {
    const { code, errno = 0, message } = cause as NodeJS.ErrnoException;
    if (code !== "ERR_SYSTEM_ERROR") throw cause;
    // Node reports this errno without its sign, and so cannot name it.
    const [name] = getSystemErrorMap().get(-Math.abs(errno)) ?? [];
    const why = explainSystemError("read", { code: name, message }).text;
    throw new TransportError(`cannot list the network interfaces: ${why}`, { cause });
  }
}

/**
 * Strips the label from an interface name. On Linux, `os.networkInterfaces` lists a labelled
 * address under its label, `eth0:1`, as if that were a separate interface.
 */
export function deviceOf(name: string): string {
  return name.split(":")[0] ?? name;
}

/**
 * The interface's IPv6 zone id, which follows the `%` in an address: its name, or its number on
 * Windows.
 * @param addresses The interface's addresses.
 */
export function scopeOf(
  name: string,
  addresses: readonly NetworkInterfaceInfo[],
  platform: string = process.platform,
): string {
  if (platform !== "win32") return name;
  // Only link-local addresses have a scope id.
  const ids = addresses.map((each) => (each.family === "IPv6" ? each.scopeid : 0));
  return String(ids.find((id) => id > 0) ?? name);
}
