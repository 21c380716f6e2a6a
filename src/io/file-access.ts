/** Who may read a file, also after another file has replaced it. */
import type { Stats } from "node:fs";
import { chmod, chown } from "node:fs/promises";

export const privateMode = 0o600;

/** Whether every user has access. The usual umask allows that, so it shows no choice of the owner. */
export function isPublic(mode: number): boolean {
  return (mode & 0o007) !== 0;
}

/** Gives `path` the mode of `original`, and its owner and group as far as this user may. */
export async function copyAccess(
  { mode, uid, gid }: Pick<Stats, "mode" | "uid" | "gid">,
  path: string,
): Promise<void> {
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
