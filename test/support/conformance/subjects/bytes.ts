/** Bytes as they are. */
import { bytesCodec } from "../../../../src/codec/bytes.ts";
import type { CodecSubject } from "../../../../src/testing/codec-cases.ts";

export const bytesSubject: CodecSubject<Uint8Array> = {
  codec: bytesCodec,
  samples: [Uint8Array.of(), Uint8Array.of(0), Uint8Array.of(0xff, 0x80), new Uint8Array(70_000)],
  generate: (random) => Uint8Array.from({ length: random() * 300 }, () => random() * 256),
  invalidValues: ["text", [1, 2], new ArrayBuffer(1), new Uint16Array(1), undefined, null],
  golden: [
    {
      name: "as they are",
      bytes: Uint8Array.of(1, 2),
      value: Uint8Array.of(1, 2),
      canonical: true,
    },
  ],
};
