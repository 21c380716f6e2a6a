/** Codecs that wrap another one: JSON compressed, encrypted, and both. */
import { type Compression, compressedCodec } from "../../../../src/codec/compressed.ts";
import { type EncryptionKey, encryptedCodec } from "../../../../src/codec/encrypted.ts";
import { jsonCodec } from "../../../../src/codec/json.ts";
import type { CodecSubject } from "../../../../src/testing/codec-cases.ts";
import { bytesFrom, golden, textFrom, utf8 } from "../values.ts";

interface Stock {
  readonly tanks: readonly string[];
}

// "as": golden files are part of this repository, so their form is known.
const made = golden("wrapped.json") as {
  readonly plain: string;
  readonly gzip: string;
  readonly brotli: string;
  readonly encrypted: {
    readonly plain: string;
    readonly id: number;
    readonly key: string;
    readonly hex: string;
  };
};
const { encrypted } = made;
const keys: [EncryptionKey] = [{ id: encrypted.id, key: bytesFrom(encrypted.key) }];

const many: Stock = { tanks: Array.from({ length: 9_000 }, (_, index) => `tank ${index}`) };
const common: Pick<CodecSubject<Stock>, "samples" | "generate" | "invalidValues"> = {
  samples: [{ tanks: [] }, { tanks: ["A"] }, many],
  generate: (random) => ({
    tanks: Array.from({ length: random() * 100 }, () => textFrom(random)),
  }),
  invalidValues: [undefined, { tanks: [Number.NaN] }, 5n],
};

export function compressedSubject(compression: Exclude<Compression, "zstd">): CodecSubject<Stock> {
  const bytes = bytesFrom(made[compression]);
  return {
    ...common,
    codec: compressedCodec(jsonCodec<Stock>(), compression),
    invalidBytes: [
      utf8(""),
      utf8("{}"),
      // Uncompressed bytes that are not JSON; nothing; truncated; with additional bytes; an unknown
      // mark.
      bytesFrom("007b"),
      bytesFrom("01"),
      bytes.subarray(0, -1),
      Uint8Array.of(...bytes, 0x78),
      Uint8Array.of(2, ...bytes.subarray(1)),
    ],
    golden: [
      { name: compression, bytes, value: JSON.parse(made.plain) as Stock, canonical: false },
      { name: "as it is", bytes: utf8('\0{"tanks":[]}'), value: { tanks: [] }, canonical: true },
    ],
  };
}

const sealed = bytesFrom(encrypted.hex);

export const encryptedSubject: CodecSubject<Stock> = {
  ...common,
  codec: encryptedCodec(jsonCodec<Stock>(), keys),
  // Each message has a different nonce.
  bytesVary: true,
  invalidBytes: [
    utf8(""),
    utf8("{}"),
    // An unknown key id, nothing after the id, truncated, the last bit changed.
    Uint8Array.of(0, 0, 0, 8, ...sealed.subarray(4)),
    sealed.subarray(0, 4),
    sealed.subarray(0, -1),
    sealed.map((byte, at) => (at === sealed.length - 1 ? byte ^ 1 : byte)),
  ],
  golden: [
    {
      name: "by libsodium",
      bytes: sealed,
      value: JSON.parse(encrypted.plain) as Stock,
      canonical: false,
    },
  ],
};

const both = encryptedCodec(compressedCodec(jsonCodec<Stock>()), keys);

export const bothSubject: CodecSubject<Stock> = {
  ...encryptedSubject,
  codec: both,
  golden: [{ name: "its own", bytes: both.encode(many), value: many, canonical: false }],
};
