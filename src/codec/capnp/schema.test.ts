import { compatible, Namespace, Neuron } from "plexo";
import { type CapnpValue, capnpCodec } from "plexo/capnp";
import { describe, expect, test } from "vitest";
import * as structs from "../../../test/support/capnp/specimen.capnp.ts";

const namespace = new Namespace("dev.plexo.test");

/** Of any of the structs; which one the type says does not matter here. */
function neuronOf(type: unknown): Neuron<CapnpValue<structs.Tree>> {
  return new Neuron("Thing", namespace, capnpCodec(type as typeof structs.Tree, { enums: {} }));
}

test("a schema is shown in the usual form, with the positions of its fields", () => {
  expect(capnpCodec(structs.Order).schema).toMatchObject({
    notation: "capnp",
    text: `struct Order {  # 1 words, 1 pointers
  union {  # chosen from bit 32
    litres :UInt32;  # from bit 0
    casks :List(Text);  # pointer 0
  }
}`,
  });
  const { text } = capnpCodec(structs.Specimen, { enums: {} }).schema ?? {};
  expect(text).toContain("  int16 :Int16 = -300;  # from bit 16\n");
  expect(text).toContain("  isOn :Bool = true;  # bit 1\n");
  expect(text).toContain("  greeting :Text;  # pointer 1, with a default\n");
  expect(text).toContain("  position :group {\n    latitude :Float64;");
  expect(text?.match(/^struct \w+/gm)).toEqual([
    "struct Specimen",
    "struct Tree",
    "struct Place",
    "struct Point",
  ]);
});

describe("versions of a struct", () => {
  test.each([
    ["fields that are new, in a list", structs.Places, structs.NewerPlaces],
    ["fields that only the newer one has", structs.OlderPlace, structs.NewerPlace],
    ["the same, which contains itself", structs.Tree, structs.Tree],
    ["defaults of pointers, in and of what has grown", structs.Sign, structs.NewerSign],
    ["everything as it was", structs.Specimen, structs.Specimen],
  ])("%s: both read each other", (_, older, newer) => {
    expect(compatible(neuronOf(older), neuronOf(newer))).toEqual({
      backward: true,
      forward: true,
      obstacles: [],
    });
  });

  test("moved names and a different default are obstacles in both directions", () => {
    const { backward, forward, obstacles } = compatible(
      neuronOf(structs.Place),
      neuronOf(structs.MovedPlace),
    );
    expect([backward, forward]).toEqual([false, false]);
    expect(obstacles.filter(({ direction }) => direction === "backward")).toEqual([
      {
        direction: "backward",
        path: "/at",
        reason: "the writer has it in another place",
        change: "field",
      },
      {
        direction: "backward",
        path: "/name",
        reason: "the writer has it in another place",
        change: "field",
      },
      {
        direction: "backward",
        path: "/visits",
        reason: "the writer has another default, which changes how each value is encoded",
        change: "type",
      },
    ]);
  });

  test("a different default of a struct is an obstacle", () => {
    const { obstacles } = compatible(neuronOf(structs.Sign), neuronOf(structs.OtherSign));
    expect(obstacles.map(({ path }) => path)).toEqual(["/place", "/place"]);
  });

  test("a different type at the same position is reported with both names", () => {
    const { obstacles } = compatible(neuronOf(structs.Tree), neuronOf(structs.Place));
    expect(obstacles).toContainEqual({
      direction: "backward",
      path: "/at",
      reason: "the reader takes Point where the writer has List(Tree) (children)",
      change: "type",
    });
  });

  test("one field may move into a new union", () => {
    expect(compatible(neuronOf(structs.SmallOrder), neuronOf(structs.Order))).toMatchObject({
      backward: true,
      forward: true,
    });
  });

  test.each([
    [
      "of several fields, a new union loses all but the first",
      structs.MixedOrder,
      structs.Order,
      "/casks",
    ],
    ["a field that moves into an old union is lost", structs.PaidOrder, structs.AnyOrder, "/cents"],
  ])("%s", (_, older, newer, path) => {
    const { obstacles } = compatible(neuronOf(older), neuronOf(newer));
    expect(obstacles.filter(({ direction }) => direction === "backward")).toEqual([
      {
        direction: "backward",
        path,
        reason: "the writer may send it while the reader's union holds another member",
        change: "field",
      },
    ]);
  });

  test("a new member in a union prevents older versions from reading it", () => {
    expect(compatible(neuronOf(structs.Order), neuronOf(structs.NewerOrder))).toEqual({
      backward: true,
      forward: false,
      obstacles: [
        {
          direction: "forward",
          path: "/pallets",
          reason: "the writer's union may hold it, but the reader's does not know it",
        },
      ],
    });
  });
});
