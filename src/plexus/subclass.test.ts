import { expect, test } from "vitest";
import { jsonCodec } from "../codec/json.ts";
import { Namespace } from "../core/namespace.ts";
import { Neuron } from "../core/neuron.ts";
import { CustomGanglion } from "../ganglion/custom.ts";
import { Plexus } from "./plexus.ts";

/** What programs may well call members of their own. */
const usual = ["connect", "talk", "named", "origin", "joints", "keep"];

const withOwnMembers = (Parent) =>
  class extends Parent {
    constructor(...given) {
      super(...given);
      for (const name of usual) this[name] = "of the program";
    }
  };

test("classes that extend a plexus or CustomGanglion may have members with usual names", async () => {
  const sent = [];
  const ganglion = new (withOwnMembers(CustomGanglion))({ send: (bytes) => sent.push(bytes) });
  const plexus = new (withOwnMembers(Plexus))({ ganglia: [ganglion] });
  const Door = new Neuron("Door", new Namespace("dev.home"), jsonCodec(), { keep: true });
  const got = [];
  plexus.react(Door, (value) => void got.push(value));
  await plexus.transmit(Door, "open");
  const door = plexus.state(Door);
  await door.ready;
  expect([got, door.entry()?.value, sent.length > 0]).toEqual([["open"], "open", true]);
  await plexus.close();
});
