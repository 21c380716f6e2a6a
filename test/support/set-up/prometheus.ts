/** Prometheus and Alertmanager: installed ones, or Debian's. */
import { resolve } from "node:path";
import { mayInstallFromDebian, unpackFromDebian } from "./debian.ts";
import { MissingPeer, peersArePromised } from "./missing-peer.ts";
import { runs } from "./process.ts";

/**
 * Finds the program. In CI it is unpacked if necessary.
 * @returns Its file.
 * @throws {MissingPeer} (rejects) if there is none. The message says how to get one.
 */
export function setUpPrometheus(): Promise<string> {
  return setUp("prometheus", peersArePromised());
}

/**
 * Finds the programs that raise alarms, and unpacks those that are missing.
 * @returns Their files.
 * @throws {MissingPeer} (rejects) if one is missing. The message says how to get it.
 */
export async function setUpAlerting(): Promise<{
  prometheus: string;
  promtool: string;
  /** A command with arguments. */
  alertmanager: readonly string[];
}> {
  const [prometheus, promtool] = [await setUp("prometheus", true), await setUp("promtool", true)];
  const file = await setUp("prometheus-alertmanager", true);
  // Debian's build reads its templates from /usr/share, so an unpacked one gets a view of its own.
  const share = resolve(".cache/prometheus-alertmanager/usr/share");
  const mount = 'mount -t overlay overlay -o "lowerdir=$0:/usr/share" /usr/share && exec "$@"';
  const isUnpacked = file.includes("/");
  const alertmanager = isUnpacked ? ["unshare", "-m", "sh", "-c", mount, share, file] : [file];
  return { prometheus, promtool, alertmanager };
}

/** @param name Of both the program and Debian's package. */
async function setUp(name: string, mayUnpack: boolean): Promise<string> {
  const folder = resolve(".cache", name);
  const look = async (): Promise<string | undefined> => {
    // Debian 12 has promtool in the package prometheus.
    for (const file of [
      name,
      `${folder}/usr/bin/${name}`,
      resolve(".cache/prometheus/usr/bin", name),
    ])
      if (await runs(file, ["--version"])) return file;
    return undefined;
  };
  // Unpacked, not installed, because it would start a service at each boot.
  if ((await look()) === undefined && mayUnpack && (await mayInstallFromDebian()))
    await unpackFromDebian(folder, [name]);
  const file = await look();
  if (file !== undefined) return file;
  throw new MissingPeer(
    `no ${name} on the path; get one from prometheus.io, or on Debian as root by: ` +
      `apt-get install ${name}`,
  );
}
