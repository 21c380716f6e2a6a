/** Keeps the files of a service usable after an operator has run it once as root. */
import { lchownSync, statSync } from "node:fs";
import { dirname } from "node:path";

/** If this process is root, gives the file to the owner of its directory. */
export function giveToDirectoryOwner(path: string): void {
  if (process.geteuid?.() !== 0) return;
  try {
    const { uid, gid } = statSync(dirname(path));
    // Follows no link, which that owner could have put there.
    if (uid !== 0) lchownSync(path, uid, gid);
  } catch {
    // The file system has no owners, or does not let root change them.
  }
}
