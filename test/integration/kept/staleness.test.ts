/** Stale values on real sockets. The rules are tested on a simulated host, in src/plexus/kept/. */
import { Namespace, Neuron } from "plexo";
import { jsonCodec } from "plexo/json";
import { expect, test } from "vitest";
import { quietPlexus, untilStatus, wire } from "../../support/wired.ts";

const Door = new Neuron("Door", new Namespace("dev.home"), jsonCodec(), {
  keep: ({ name }) => name,
});

test.each(["pair", "pubsub"])(
  "over %s, a value is stale while the connection is lost, and after its sender closes",
  async (transport) => {
    const [hall, panel] = [quietPlexus({ name: "hall" }), quietPlexus()];
    const cable = await wire(hall, panel, transport);
    const doors = panel.state(Door);
    await hall.transmit(Door, { name: "front" });
    await untilStatus(doors, "front", "fresh");
    // The name arrives with the sender's route, by which the subscriber notices a lost connection.
    await expect.poll(() => doors.entry("front").senderName).toBe("hall");
    cable.cut();
    await untilStatus(doors, "front", "connection-lost");
    cable.restore();
    await untilStatus(doors, "front", "fresh");
    await hall.close({ lingerMs: 30_000 });
    await untilStatus(doors, "front", "closed");
  },
);
