/** plexo over a TCP pair. */
import { PairGanglion, type PairOptions, type TcpAddress } from "plexo/pair";
import type { Link } from "./plexo.ts";

export const pairLink: Link = linkOf({});

/** A link for thousands of messages that are sent in one turn. */
export const crowdedLink: Link = linkOf({ queue: { limit: 20_000 } });

function linkOf(options: Pick<PairOptions, "queue">): Link {
  return {
    async listen(port) {
      const bind = { host: "127.0.0.1", port };
      const ganglion = new PairGanglion({ bind, ...options });
      await ganglion.opened;
      // "as": the ganglion was bound to a TCP port.
      return { ganglion, port: (ganglion.address as TcpAddress).port };
    },
    async connect(port) {
      return new PairGanglion({ connect: { host: "127.0.0.1", port }, ...options });
    },
  };
}
