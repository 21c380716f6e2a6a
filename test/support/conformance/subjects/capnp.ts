/** Cap'n Proto: podpings, as podcast publishers write them, and a struct with a field of each kind. */
import * as podping from "../../../../examples/podping/podping.capnp.ts";
import { type CapnpValue, capnpCodec } from "../../../../src/codec/capnp.ts";
import type { CodecSubject } from "../../../../src/testing/codec-cases.ts";
import { Specimen } from "../../capnp/specimen.capnp.ts";
import { defaults, everything } from "../../capnp/specimens.ts";
import { podpingVectors, specimenVectors, vectorBytes } from "../../capnp/vectors.ts";
import { bytesFrom, filled, textFrom } from "../values.ts";

type Transaction = CapnpValue<podping.PodpingHiveTransaction>;

const transaction: Transaction = {
  podpings: [
    {
      medium: podping.Medium.PODCAST,
      reason: podping.Reason.UPDATE,
      iris: ["https://a.example/1", "https://a.example/22"],
      timestampNs: 1_700_000_000_123_456_789n,
      sessionId: 2n ** 64n - 1n,
    },
    {
      medium: podping.Medium.MUSIC,
      reason: podping.Reason.LIVE_END,
      iris: [],
      timestampNs: 0n,
      sessionId: 1n,
    },
  ],
  hiveTxId: "0123456789abcdef0123456789abcdef01234567",
  hiveBlockNum: 80_123_456n,
};
const empty: Transaction = { podpings: [], hiveTxId: "", hiveBlockNum: 0n };

/** From 0 up to, but not including, `below`. */
function integerFrom(random: () => number, below: number): number {
  return Math.floor(random() * below);
}

function listFrom<T>(random: () => number, element: () => T): T[] {
  return Array.from({ length: integerFrom(random, 5) }, element);
}

export const transactionSubject: CodecSubject<Transaction> = {
  codec: capnpCodec(podping.PodpingHiveTransaction, { enums: {} }),
  samples: [transaction, empty, { ...empty, hiveTxId: "x".repeat(70_000) }],
  generate: (random) => ({
    podpings: listFrom(random, () => ({
      // "as": a newer schema may have any number here.
      medium: integerFrom(random, 65_536) as podping.Medium,
      reason: integerFrom(random, 3) as podping.Reason,
      iris: listFrom(random, () => textFrom(random)),
      timestampNs: BigInt(integerFrom(random, 2 ** 53)),
      sessionId: BigInt(integerFrom(random, 2 ** 53)) * 2_000n,
    })),
    hiveTxId: textFrom(random),
    hiveBlockNum: BigInt(integerFrom(random, 2 ** 40)),
  }),
  invalidValues: [
    undefined,
    null,
    "text",
    [],
    {},
    { ...transaction, podpings: undefined },
    { ...transaction, podpings: {} },
    { ...transaction, podpings: [null] },
    { ...transaction, hiveBlockNum: 5 },
    { ...transaction, hiveBlockNum: -1n },
    { ...transaction, hiveBlockNum: 2n ** 64n },
    { ...transaction, hiveTxId: "\ud800" },
  ],
  invalidBytes: filled(
    podpingVectors
      .filter(({ name }) => name.startsWith("podping-hostile/"))
      .map(({ hex }) => bytesFrom(hex)),
  ),
  golden: [
    {
      name: "a transaction",
      bytes: vectorBytes(podpingVectors, "podping/hive-transaction"),
      value: transaction,
      canonical: true,
    },
    {
      name: "an empty one",
      bytes: vectorBytes(podpingVectors, "podping/hive-transaction-empty"),
      value: empty,
      canonical: true,
    },
    {
      name: "one of null pointers, which we write as empty",
      bytes: vectorBytes(podpingVectors, "podping/hive-transaction-null"),
      value: empty,
      canonical: false,
    },
  ],
};

export const specimenSubject: CodecSubject<CapnpValue<Specimen>> = {
  codec: capnpCodec(Specimen, { enums: {} }),
  samples: [{ ...defaults, none: true }, everything],
  generate: (random) => ({
    ...defaults,
    text: textFrom(random),
    float64: random(),
    flags: listFrom(random, () => random() < 0.5),
    matrix: listFrom(random, () => listFrom(random, random)),
    range: { low: integerFrom(random, 128), high: -integerFrom(random, 127) - 1 },
  }),
  invalidValues: [
    defaults,
    { ...defaults, none: false },
    { ...defaults, none: true, count: 5 },
    { ...everything, isOpen: 1 },
    { ...everything, uint8: 256 },
    { ...everything, int8: 1.5 },
    { ...everything, colour: "blue" },
    { ...everything, data: [1] },
    { ...everything, flags: [1] },
    { ...everything, position: undefined },
    { ...everything, shape: {} },
  ],
  invalidBytes: filled(specimenVectors.map(({ hex_packed }) => bytesFrom(hex_packed))),
  golden: [
    {
      name: "defaults",
      bytes: vectorBytes(specimenVectors, "defaults"),
      value: { ...defaults, none: true },
      canonical: false,
    },
    {
      name: "everything set",
      bytes: vectorBytes(specimenVectors, "everything set"),
      value: everything,
      canonical: false,
    },
  ],
};
