/** LibreOffice Calc: an installed one, or Debian's. */
import { installFromDebian, mayInstallFromDebian } from "./debian.ts";
import { MissingPeer } from "./missing-peer.ts";
import { run, runs } from "./process.ts";

/** @throws {MissingPeer} (rejects) if there is none. The message says how to get one. */
export async function setUpLibreOffice(): Promise<void> {
  const isThere = (): Promise<boolean> => runs("soffice", ["--version"]);
  if (!(await isThere()) && (await mayInstallFromDebian())) {
    await installFromDebian(["libreoffice-calc-nogui"]);
  }
  if (!(await isThere())) {
    throw new MissingPeer(
      "no soffice on the path; get it on Debian as root by: apt-get install libreoffice-calc-nogui",
    );
  }
  console.log((await run("soffice", ["--version"])).trim());
}
