/** A subscriber reads as `int32` what a publisher sends as `int64`. */
import { Namespace, Neuron, openGanglion, Plexus } from "plexo";
import { explain, Network } from "plexo/network";
import { messageSchema, protobufCodec } from "plexo/protobuf";
import { loadSchema } from "plexo/schemas";
import { expect, onTestFinished, test } from "vitest";
import { freePort } from "../support/free-port.ts";

function countAs(type: string): Neuron {
  const text = `// a.R\nsyntax = "proto3";\npackage a;\nmessage R {\n${type} count = 1;\n}`;
  return new Neuron("Count", new Namespace("dev.narrow"), protobufCodec(messageSchema(text)));
}

test("explain has only a note until a value does not fit", async () => {
  const [narrow, wide] = [countAs("int32"), countAs("int64")];
  const url = `pair://127.0.0.1:${await freePort()}`;
  await using reader = new Plexus({ ganglia: [await openGanglion(`${url}?bind`)] });
  await using writer = new Plexus({ ganglia: [await openGanglion(url)] });
  const network = new Network(reader);
  onTestFinished(() => network.close());
  const incidents: string[] = [];
  const counts: number[] = [];
  reader.on("incident", ({ kind }) => incidents.push(kind));
  reader.react(narrow, ({ count }) => void counts.push(count));
  const [own, other] = await Promise.all(
    [narrow, wide].map(({ codec }) => loadSchema(codec.schema)),
  );
  const obstacles = () => own.obstaclesFrom(other);
  const state = () =>
    explain(network, narrow.name, { obstacles }).find(({ cause }) => cause === "schema")?.state;

  await writer.ready(wide);
  await writer.transmit(wide, { $typeName: "a.R", count: 5n });
  await expect.poll(() => [counts, state()]).toEqual([[5], "note"]);
  await writer.transmit(wide, { $typeName: "a.R", count: 2n ** 40n });
  await expect.poll(() => [counts, state()]).toEqual([[5], "wrong"]);
  expect(incidents).toEqual(["schema-mismatch", "dropped"]);
});
