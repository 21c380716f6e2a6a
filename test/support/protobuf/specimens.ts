/** Values of the message in `specimen.proto`. Python has encoded the same ones, see test/golden. */
import { create } from "@bufbuild/protobuf";
import { Colour, type Specimen, SpecimenSchema } from "./specimen_pb.ts";

export const empty: Specimen = create(SpecimenSchema);

export const everything: Specimen = create(SpecimenSchema, {
  text: "größe 📡",
  data: Uint8Array.of(0, 255, 16),
  flag: true,
  small: -5,
  zigzag: -300,
  count: 4_294_967_295,
  fixed: 7,
  wide: -(2n ** 63n),
  wideCount: 2n ** 64n - 1n,
  single: 0.5,
  exact: -1.25e-300,
  colour: Colour.BLACK,
  numbers: [1, -1, 300],
  names: ["a", ""],
  totals: { a: 2n ** 53n + 1n },
  ranges: { [-3]: { low: 1, high: 2 } },
  note: "",
  shape: { case: "radius", value: 2.5 },
  parts: [{ text: "part", shape: { case: "side", value: { high: 9 } } }],
  at: { seconds: 1_700_000_000n, nanos: 5 },
  maybe: 0,
  extras: { list: [1, null, "x", { deep: true }] },
});
