/** Cap'n Proto's number types: how to read and write each, and its range. */
import type { CapnpBitCount } from "../../protocol/capnp/writer.ts";
import { fitsFloat32 } from "../data/float32.ts";

export interface NumberKind {
  /** As in a schema: `Int8`, `UInt64`, `Float32`. */
  readonly name: string;
  readonly bitCount: Exclude<CapnpBitCount, 1>;
  /** The values it accepts, for errors. */
  readonly range: string;
  fits(value: unknown): boolean;
  read(view: DataView, at: number): number | bigint;
  /** Accepts only values in range. */
  write(view: DataView, at: number, value: never): void;
}

type KindName = `${"int" | "uint"}${8 | 16 | 32 | 64}` | `float${32 | 64}`;

export const numberKinds: Readonly<Record<KindName, NumberKind>> = {
  int8: whole(8, "Int8", {
    read: (view, at) => view.getInt8(at),
    write: (view, at, value) => view.setInt8(at, value),
  }),
  uint8: whole(8, "UInt8", {
    read: (view, at) => view.getUint8(at),
    write: (view, at, value) => view.setUint8(at, value),
  }),
  int16: whole(16, "Int16", {
    read: (view, at) => view.getInt16(at, true),
    write: (view, at, value) => view.setInt16(at, value, true),
  }),
  uint16: whole(16, "UInt16", {
    read: (view, at) => view.getUint16(at, true),
    write: (view, at, value) => view.setUint16(at, value, true),
  }),
  int32: whole(32, "Int32", {
    read: (view, at) => view.getInt32(at, true),
    write: (view, at, value) => view.setInt32(at, value, true),
  }),
  uint32: whole(32, "UInt32", {
    read: (view, at) => view.getUint32(at, true),
    write: (view, at, value) => view.setUint32(at, value, true),
  }),
  int64: {
    name: "Int64",
    bitCount: 64,
    range: "a bigint from -2^63 to 2^63-1",
    fits: (value) => typeof value === "bigint" && BigInt.asIntN(64, value) === value,
    read: (view, at) => view.getBigInt64(at, true),
    write: (view, at, value: bigint) => view.setBigInt64(at, value, true),
  },
  uint64: {
    name: "UInt64",
    bitCount: 64,
    range: "a bigint from 0 to 2^64-1",
    fits: (value) => typeof value === "bigint" && BigInt.asUintN(64, value) === value,
    read: (view, at) => view.getBigUint64(at, true),
    write: (view, at, value: bigint) => view.setBigUint64(at, value, true),
  },
  float32: {
    name: "Float32",
    bitCount: 32,
    range: "a number up to 3.4e38",
    fits: (value) => typeof value === "number" && fitsFloat32(value),
    read: (view, at) => view.getFloat32(at, true),
    write: (view, at, value: number) => view.setFloat32(at, value, true),
  },
  float64: {
    name: "Float64",
    bitCount: 64,
    range: "a number",
    fits: (value) => typeof value === "number",
    read: (view, at) => view.getFloat64(at, true),
    write: (view, at, value: number) => view.setFloat64(at, value, true),
  },
};

function whole(
  bitCount: 8 | 16 | 32,
  name: string,
  access: {
    read(view: DataView, at: number): number;
    write(view: DataView, at: number, value: number): void;
  },
): NumberKind {
  const isSigned = name.startsWith("I");
  const min = isSigned ? -(2 ** (bitCount - 1)) : 0;
  const max = min + 2 ** bitCount - 1;
  return {
    name,
    bitCount,
    range: `an integer from ${min} to ${max}`,
    fits: (value) => Number.isInteger(value) && Number(value) >= min && Number(value) <= max,
    ...access,
  };
}

/**
 * Adds a default to a number type. Values are XORed with the default on the wire, so that zeros
 * mean the default.
 */
export function withDefault(number: NumberKind, defaultBytes: DataView): NumberKind {
  const plain = new DataView(new ArrayBuffer(8));
  const xor = (from: DataView, fromAt: number, to: DataView, toAt: number): void => {
    for (let index = 0; index < number.bitCount / 8; index++) {
      to.setUint8(toAt + index, from.getUint8(fromAt + index) ^ defaultBytes.getUint8(index));
    }
  };
  return {
    ...number,
    read(view, at) {
      xor(view, at, plain, 0);
      return number.read(plain, 0);
    },
    write(view, at, value) {
      number.write(view, at, value);
      xor(view, at, view, at);
    },
  };
}
