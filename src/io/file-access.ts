/** Keeps who may read a file when another file replaces it. */
import type { Stats } from "node:fs";
import { chmod, chown } from "node:fs/promises";

/** Gives `path` the mode of `original`, and its owner and group as far as this user may. */
export async function copyAccess({ mode, uid, gid }: Stats, path: string): Promise<void> {
  const hasGroup = await chown(path, uid, gid)
    .catch(() => chown(path, -1, gid))
    .then(
      () => true,
      () => false,
    );
  // Another group gets no more than everyone had. Some disks (FAT) have no modes.
  const kept = hasGroup ? mode & 0o777 : (mode & 0o707) | (mode & (mode << 3) & 0o070);
  await chmod(path, kept).catch(() => {});
}
