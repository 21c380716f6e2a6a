/** The codecs that pass the suite. Each subject has a file in `subjects/`. */
import { describe, expect, test } from "vitest";
import { jsonCodec } from "../../../src/codec/json.ts";
import { type CodecSubject, codecCases } from "../../../src/testing/codec-cases.ts";
import { avroSubject } from "../../support/conformance/subjects/avro.ts";
import { bytesSubject } from "../../support/conformance/subjects/bytes.ts";
import { specimenSubject, transactionSubject } from "../../support/conformance/subjects/capnp.ts";
import { cborSubject } from "../../support/conformance/subjects/cbor.ts";
import {
  fooSubject,
  jsonCodecsOfFoo,
  momentSubject,
  untypedJsonSubject,
} from "../../support/conformance/subjects/json.ts";
import { msgpackSubject } from "../../support/conformance/subjects/msgpack.ts";
import {
  pickledDataSubject,
  pickledEverythingSubject,
  pickledFooSubject,
} from "../../support/conformance/subjects/pickle.ts";
import { protobufSubject } from "../../support/conformance/subjects/protobuf.ts";
import { stringSubject } from "../../support/conformance/subjects/string.ts";
import {
  clonedDataSubject,
  clonedEverythingSubject,
} from "../../support/conformance/subjects/structured-clone.ts";
import {
  bothSubject,
  compressedSubject,
  encryptedSubject,
} from "../../support/conformance/subjects/wrapped.ts";
import { tries } from "../../support/tries.ts";
import { leaveOutStacks } from "../../support/without-stacks.ts";

leaveOutStacks();

function runSuite<T>(subject: CodecSubject<T>): void {
  test.each(codecCases)("$name", (codecCase) => {
    expect(() => codecCase.run({ ...subject, tries: tries(100) })).not.toThrow();
  });
}

describe("stringCodec", () => {
  runSuite(stringSubject);
});
describe("bytesCodec", () => {
  runSuite(bytesSubject);
});
describe("jsonCodec without a schema", () => {
  runSuite(untypedJsonSubject);
});
describe("jsonCodec with zod and toWire", () => {
  runSuite(momentSubject);
});
describe("capnpCodec", () => {
  runSuite(transactionSubject);
});
describe("capnpCodec with a field of each kind", () => {
  runSuite(specimenSubject);
});
describe("avroCodec", () => {
  runSuite(avroSubject);
});
describe("protobufCodec", () => {
  runSuite(protobufSubject);
});
describe.each(["brotli", "gzip"] as const)("compressedCodec with %s", (compression) => {
  runSuite(compressedSubject(compression));
});
describe("encryptedCodec", () => {
  runSuite(encryptedSubject);
});
describe("encryptedCodec of a compressedCodec", () => {
  runSuite(bothSubject);
});
describe("pickleCodec", () => {
  runSuite(pickledDataSubject);
});
describe("pickleCodec of a class", () => {
  runSuite(pickledFooSubject);
});
describe("pickleCodec of every shape", () => {
  runSuite(pickledEverythingSubject);
});
describe("structuredCloneCodec", () => {
  runSuite(clonedDataSubject);
});
describe("structuredCloneCodec of every shape", () => {
  runSuite(clonedEverythingSubject);
});
describe.each(jsonCodecsOfFoo)("%s", (_name, codec) => {
  runSuite({ codec, ...fooSubject });
});
describe("msgpackCodec", () => {
  runSuite(msgpackSubject);
});
describe("cborCodec", () => {
  runSuite(cborSubject);
});

test("a codec that changes what it encodes fails the suite", () => {
  const codec = jsonCodec<number[]>();
  const subject: CodecSubject<number[]> = {
    codec: { ...codec, encode: (list) => codec.encode(list.sort((left, right) => left - right)) },
    samples: [[1], []],
    generate: (random) => [random(), random()],
    invalidValues: [[Number.NaN]],
    golden: [{ name: "one", bytes: codec.encode([1]), value: [1], canonical: true }],
  };
  const [name] = codecCases.flatMap((codecCase) => {
    try {
      codecCase.run(subject);
      return [];
    } catch {
      return [codecCase.name];
    }
  });
  expect(name).toBe("encode does not change its value");
});
