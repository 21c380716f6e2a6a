/** Values of the struct in `specimen.capnp`, which has a field of each kind. */
import type { CapnpValue } from "../../../src/codec/capnp.ts";
import { Colour, type Specimen } from "./specimen.capnp.ts";

type Fields = Omit<
  CapnpValue<Specimen>,
  "none" | "count" | "isReady" | "word" | "branch" | "range"
>;

/** The value of a message that contains only zeros and null pointers. */
export const defaults = {
  isOpen: false,
  isOn: true,
  int8: 0,
  int16: -300,
  int32: 0,
  int64: -5n,
  uint8: 7,
  uint16: 0,
  uint32: 4_000_000_000,
  uint64: 0n,
  float32: 1.5,
  float64: 0,
  colour: Colour.GREEN,
  text: "",
  greeting: "hello",
  data: Uint8Array.of(),
  magic: Uint8Array.of(0xc0, 0xde),
  place: { name: "here", at: { x: 1, y: 2 }, visits: 0 },
  position: { latitude: 0, longitude: 0, note: "" },
  flags: [],
  bytes: [],
  shorts: [],
  floats: [],
  longs: [],
  colours: [],
  primes: [2, 3, 5],
  texts: [],
  blobs: [],
  places: [],
  matrix: [],
  rows: [],
  shape: { circle: 0 },
} satisfies Omit<Fields, "several">;

/** A value in which every field differs from `defaults`. */
export const everything: CapnpValue<Specimen> = {
  isOpen: true,
  isOn: false,
  int8: -128,
  int16: 32_767,
  int32: -2_147_483_648,
  int64: -(2n ** 63n),
  uint8: 255,
  uint16: 65_535,
  uint32: 1,
  uint64: 2n ** 64n - 1n,
  float32: -0.25,
  float64: 1e300,
  colour: Colour.BLUE,
  text: "naïve 😀",
  greeting: "",
  data: Uint8Array.of(0, 255, 16),
  magic: Uint8Array.of(),
  tree: {
    label: "root",
    children: [
      { label: "a", children: [] },
      { label: "b", children: [{ label: "c", children: [] }] },
    ],
    twin: { label: "other", children: [] },
  },
  place: { name: "there", visits: 3 },
  position: { latitude: 48.5, longitude: -9.25, note: "hill" },
  flags: [true, false, true, true, false, false, false, false, true],
  bytes: [1, 2, 255],
  shorts: [-1, 300],
  floats: [0.5, -2],
  longs: [0n, 2n ** 64n - 1n],
  colours: [Colour.RED, Colour.BLUE],
  primes: [7],
  texts: ["", "x", "yz"],
  blobs: [Uint8Array.of(1), Uint8Array.of()],
  places: [
    { name: "p", at: { x: -1, y: 5 }, visits: 9 },
    { name: "", visits: 0 },
  ],
  matrix: [[1, 2], [], [3.5]],
  rows: [[{ name: "q", visits: 0 }], []],
  count: 12,
  shape: { circle: 2.5 },
};
