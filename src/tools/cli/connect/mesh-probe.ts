/** Looks for meshes when a command finds no program on the default transport. */
import type { Ganglion } from "plexo";
import { probeMeshes } from "../../../ganglion/mesh/inspect.ts";
import { traitsOf } from "../../../ganglion/openable.ts";
import { viaDefault } from "./via.ts";

/** Names the meshes on the interface of the default transport; undefined if none replies. */
export async function meshHint(ganglia: readonly Ganglion[]): Promise<string | undefined> {
  const name = ganglia.find((each) => each.name.startsWith(`${viaDefault}?`))?.name ?? "";
  const via = traitsOf(name).multicastOf?.(name)?.interface;
  const meshes = via === undefined ? [] : [...(await probeMeshes(via))];
  if (meshes.length === 0) return undefined;
  const choices = meshes.map(([mesh, hasKey]) => {
    return `--via mesh://${mesh}${hasKey ? " with its key in PLEXO_KEY" : ""}`;
  });
  return `no program uses multicast here, but a mesh replies on ${via}: use ${choices.join(" or ")}`;
}
