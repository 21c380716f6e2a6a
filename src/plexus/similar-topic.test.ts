import { expect, test } from "vitest";
import { stringCodec } from "../codec/string.ts";
import { Namespace } from "../core/namespace.ts";
import { Neuron } from "../core/neuron.ts";
import { InprocGanglion } from "../ganglion/inproc.ts";
import { Plexus } from "./plexus.ts";

test("a message that nobody gets brings the name of the topic that looks the same, once", async () => {
  const dev = new Namespace("dev");
  const ganglion = new InprocGanglion();
  await using plexus = new Plexus({ ganglia: [ganglion] });
  const messages: string[] = [];
  plexus.on("incident", ({ message }) => messages.push(message));
  plexus.react(new Neuron("H\u00f6he", dev, stringCodec), () => {});
  await ganglion.transmit(new Neuron("Ho\u0308he", dev, stringCodec), "1");
  expect(messages).toHaveLength(1);
  expect(messages[0]?.split("dev.H\u00f6he.string_UTF-8")).toHaveLength(2);
});

test("within a process, what looks like the topic of a reactant but is another one is refused", async () => {
  const dev = new Namespace("dev");
  await using plexus = new Plexus();
  plexus.react(new Neuron("H\u00f6he", dev, stringCodec), () => {});
  const twin = new Neuron("Ho\u0308he", dev, stringCodec);
  await expect(plexus.transmit(twin, "1")).rejects.toThrow(
    "nobody reacts to dev.Ho\u0308he.string_UTF-8, but to dev.H\u00f6he.string_UTF-8, which looks the same",
  );
  plexus.react(twin, () => {});
  await plexus.transmit(twin, "2");
});
