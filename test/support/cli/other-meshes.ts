/** A command that finds no program names the meshes on its machine, which include those of other test files. */
export function withoutOtherMeshes(stderr: string): string {
  return stderr.replace(/^plexo: a mesh runs on this machine; .*\n/gm, "");
}
