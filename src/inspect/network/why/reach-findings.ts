/** Explains programs that a mesh or a multicast network may not connect. */
import { meshPorts } from "../../../protocol/mesh/addresses.ts";
import type { NetworkNode } from "../network.ts";
import type { Finding, Side } from "./finding.ts";
import type { TopicSnapshot } from "./topic-snapshot.ts";

export const meshRemedy: string = `a mesh does not relay: one of them must accept connections from the other on TCP ports ${meshPorts.first} to ${meshPorts.last}; run npx plexo doctor on both machines`;

export const multicastRemedy =
  "VLANs, VPNs, Docker and switches with IGMP snooping but no querier stop multicast; mesh:// in all programs works there";

/** Whether both programs are members of a mesh of the same name. */
export function shareMesh(one: NetworkNode, other: NetworkNode): boolean {
  return one.transports.some((each) => each.startsWith("mesh:") && other.transports.includes(each));
}

/** What the programs of the side that is present have reported about peers out of their reach. */
export function reachFindings(missing: Side, snapshot: TopicSnapshot): readonly Finding[] {
  const users = missing === "sender" ? snapshot.to : snapshot.from;
  // Each is reported once, and lasts, so old troubles count too.
  return snapshot.network.troubles().flatMap(({ node, code, message }): Finding | [] => {
    const user = snapshot.nodes.get(node);
    if (user === undefined || !users.includes(node)) return [];
    const common = { cause: "connection", state: "unseen", evidence: message } as const;
    if (code === "peers-silent") {
      const text = `${user.name} has lost all other machines at once, perhaps that of the ${missing}`;
      return { ...common, text, remedy: multicastRemedy };
    }
    const [, id] = /mesh members .* and ([0-9a-f]{16})\b/.exec(message) ?? [];
    if (id === undefined || user.links.some(({ hears }) => hears?.includes(id))) return [];
    const text = `${user.name} and the mesh member ${id}, perhaps the ${missing}, could not reach each other`;
    return { ...common, text, remedy: meshRemedy };
  });
}
