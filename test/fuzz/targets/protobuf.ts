import { protobufCodec } from "../../../src/codec/protobuf.ts";
import { SpecimenSchema } from "../../support/protobuf/specimen_pb.ts";
import { codecTarget } from "../codec-target.ts";
import { asciiTokens, type FuzzTarget, hexTokens } from "../target.ts";

/** A message with a field of each kind. */
export const protobuf: FuzzTarget = codecTarget(protobufCodec(SpecimenSchema), [
  ...asciiTokens("a", "__proto__"),
  // Text, bytes, numbers of all kinds, an enum, packed numbers.
  ...hexTokens(
    "0a0161",
    "120100",
    "1801",
    "2005",
    "2809",
    "3001",
    "3d07000000",
    "4080808080808080808001",
  ),
  ...hexTokens("4801", "550000003f", "592f30b7b3a7c9aa81", "6002", "6a0101", "72016b"),
  // Maps, both cases of the oneof, a message in itself, a timestamp, a wrapper, JSON.
  ...hexTokens(
    "7a050a01611001",
    "820104080112020801",
    "8a0100",
    "91010000000000000440",
    "9a01021009",
  ),
  ...hexTokens(
    "a20100",
    "aa01020801",
    "b2010208",
    "ba01090a070a016112021000",
    "ba01070a050a01611200",
  ),
  // A group, its end, and a length of 2^32 - 1.
  ...hexTokens("f307", "f407", "ffffffff0f"),
]);
