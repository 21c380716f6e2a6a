/**
 * What the compiler accepts and refuses. Only `tsc` checks this file, because vitest removes the types.
 */
import { describe, expectTypeOf, test } from "vitest";
import {
  type Medium,
  PodpingHiveTransaction,
  type PodpingWrite,
  PodpingWriteError,
} from "../../../examples/podping/podping.capnp.ts";
import { type CapnpValue, capnpCodec } from "../../../src/codec/capnp.ts";
import { Namespace } from "../../../src/core/namespace.ts";
import { Neuron } from "../../../src/core/neuron.ts";
import type { Colour, Specimen, Tree } from "../../support/capnp/specimen.capnp.ts";

describe("capnpCodec", () => {
  test("infers plain data from a generated class", () => {
    const neuron = new Neuron(
      "PodpingHiveTransaction",
      new Namespace("dev.plexo.test"),
      capnpCodec(PodpingHiveTransaction, { enums: {} }),
    );
    expectTypeOf(neuron).toEqualTypeOf<Neuron<CapnpValue<PodpingHiveTransaction>>>();
    type Transaction = CapnpValue<PodpingHiveTransaction>;
    expectTypeOf<Transaction["hiveBlockNum"]>().toEqualTypeOf<bigint>();
    expectTypeOf<Transaction["podpings"][0]["iris"]>().toEqualTypeOf<readonly string[]>();
    expectTypeOf<Transaction["podpings"][0]["medium"]>().toEqualTypeOf<Medium>();
    // @ts-expect-error: the number of a block is a bigint
    void (() => neuron.codec.encode({ podpings: [], hiveTxId: "", hiveBlockNum: 5 }));
    // @ts-expect-error: the block is missing
    void (() => neuron.codec.encode({ podpings: [], hiveTxId: "" }));
    // @ts-expect-error: no such field
    void (() => neuron.codec.encode({ podpings: [], hiveTxId: "", hiveBlockNum: 5n, blok: 5n }));
  });

  test("a struct in another may be absent, a group, a list, text and data may not", () => {
    const codec = capnpCodec(PodpingWriteError, { enums: {} });
    expectTypeOf<CapnpValue<PodpingWriteError>["podpingWrite"]>().toEqualTypeOf<
      CapnpValue<PodpingWrite> | undefined
    >();
    void (() => codec.encode({ errorType: 0 }));
    expectTypeOf<CapnpValue<Tree>["children"]>().toEqualTypeOf<readonly CapnpValue<Tree>[]>();
    expectTypeOf<CapnpValue<Specimen>["position"]["latitude"]>().toEqualTypeOf<number>();
    expectTypeOf<CapnpValue<Specimen>["data"]>().toEqualTypeOf<Uint8Array>();
    expectTypeOf<CapnpValue<Specimen>["blobs"]>().toEqualTypeOf<readonly Uint8Array[]>();
    expectTypeOf<CapnpValue<Specimen>["colours"]>().toEqualTypeOf<readonly Colour[]>();
  });

  test("the member that a union holds tells that the others are not there", () => {
    const look = (value: CapnpValue<Specimen>): void => {
      if (value.word !== undefined) {
        expectTypeOf(value.word).toEqualTypeOf<string>();
        expectTypeOf(value.count).toEqualTypeOf<undefined>();
      }
      if (value.shape.square) expectTypeOf(value.shape.circle).toEqualTypeOf<undefined>();
    };
    void look;
  });

  test("a union holds exactly one member", () => {
    type Value = CapnpValue<Specimen>;
    type WithoutUnion = Omit<Extract<Value, { count: number }>, "count">;
    expectTypeOf<WithoutUnion & { count: number }>().toExtend<Value>();
    expectTypeOf<WithoutUnion>().not.toExtend<Value>();
    type WithTwo = Omit<WithoutUnion, "word"> & { count: number; word: string };
    expectTypeOf<WithTwo>().not.toExtend<Value>();
  });

  test("takes only a generated class", () => {
    expectTypeOf(capnpCodec(PodpingWriteError, { enums: {} })).toHaveProperty("encode");
    class Other {}
    // @ts-expect-error: capnp-es has not generated it
    void (() => capnpCodec(Other));
  });
});
