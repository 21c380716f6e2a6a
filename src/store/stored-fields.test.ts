import { expect, test } from "vitest";
import { encodeFields } from "../protocol/compact/fields.ts";
import { unknownAgeMs } from "../protocol/kept/version.ts";
import { PeerError } from "../util/errors.ts";
import { readMetadata, withDurableId } from "./stored-fields.ts";

const all = { sentAtMs: 5_000, key: "Tür", staleAfterMs: 300, version: 7, isReplaced: true };

test.each([{}, { key: "A" }, { version: 1 }, all, { key: "k".repeat(120), version: 1 }])(
  "an inserted id gives the same bytes as encoding it with %o",
  (fields) => {
    const expected = encodeFields({ ...fields, durableId: "00ff.12" });
    expect(withDurableId(encodeFields(fields), "00ff.12")).toEqual(expected);
    expect(withDurableId(expected, "other.1")).toEqual(expected);
  },
);

test.each([
  [all, { ageMs: 1_000, version: 7, isReplaced: true, staleAfterMs: 300 }],
  [{}, { ageMs: 0, version: 0, isReplaced: false, staleAfterMs: undefined }],
  [{ sentAtMs: 8_000 }, { ageMs: 0, version: 8_000_000 }],
  [{ sentAtMs: 8_001 }, { ageMs: unknownAgeMs }],
])("the metadata of %o at second 6", (fields, expected) => {
  const record = { fields: encodeFields({ ...fields, durableId: "00ff.12" }) };
  expect(readMetadata(record, 6_000)).toMatchObject(expected);
});

test.each([[[]], [[3, 5, 2, 65]], [[4, 3, 1, 0x80, 1]]])("the fields %j are refused", (bytes) => {
  expect(() => readMetadata({ fields: Uint8Array.from(bytes) }, 0)).toThrow(PeerError);
});
