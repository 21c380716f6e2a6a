import { describe, expect, test } from "vitest";
import { bytesOf, hexOf, textHex } from "../../../test/support/zmtp/recorder.ts";
import { PeerError, UsageError } from "../../util/errors.ts";
import {
  checkPlexoIdentity,
  encodeMetadata,
  parseMetadata,
  plexoIdentity,
  propertyText,
} from "./metadata.ts";

function property(name: string, value: string): string {
  const size = value.length.toString(16).padStart(8, "0");
  return `${name.length.toString(16).padStart(2, "0")}${textHex(name)}${size}${textHex(value)}`;
}

const compact = property("X-Plexo-Compact", "2");

function identityIn(value: string): unknown {
  return plexoIdentity(parseMetadata(bytesOf(property("X-Plexo", value) + compact)));
}

describe("RFC 37, Connection Metadata", () => {
  test("Socket-Type comes first, and X-Plexo with version and instance id if there is one", () => {
    expect(hexOf(encodeMetadata("PAIR", undefined))).toBe(property("Socket-Type", "PAIR"));
    expect(hexOf(encodeMetadata("PUB", { version: "1", instanceId: "00ff" }))).toBe(
      property("Socket-Type", "PUB") + property("X-Plexo", "1/00ff") + compact,
    );
  });

  test("the case of names SHALL NOT be significant", () => {
    const metadata = parseMetadata(bytesOf(property("sOCKET-tYPE", "PAIR")));
    expect(propertyText(metadata, "Socket-Type")).toBe("PAIR");
    expect(propertyText(metadata, "Identity")).toBeUndefined();
  });

  test("values may be empty, and unknown properties are kept", () => {
    const metadata = parseMetadata(bytesOf(property("Identity", "") + property("X-Colour", "red")));
    expect([...metadata.keys()]).toEqual(["identity", "x-colour"]);
    expect(metadata.get("identity")).toEqual(new Uint8Array(0));
  });

  test("a name must be neither empty nor have other characters, and must not come twice", () => {
    expect(() => parseMetadata(bytesOf(property("", "x")))).toThrow(/is empty or has a character/);
    expect(() => parseMetadata(bytesOf(property("Socket Type", "x")))).toThrow(/not allowed/);
    expect(() => parseMetadata(bytesOf(property("A", "") + property("a", "")))).toThrow(
      "property a is given twice",
    );
  });

  test("truncated metadata are refused, with any cut", () => {
    const whole = bytesOf(property("Socket-Type", "PAIR"));
    for (let length = 1; length < whole.length; length++) {
      expect(() => parseMetadata(whole.subarray(0, length))).toThrow(PeerError);
    }
    expect(parseMetadata(whole.subarray(0, 0)).size).toBe(0);
  });

  test("64 properties are accepted, one more is refused", () => {
    const properties = (count: number): Uint8Array =>
      bytesOf(Array.from({ length: count }, (_, index) => property(`A${index}`, "")).join(""));
    expect(parseMetadata(properties(64)).size).toBe(64);
    expect(() => parseMetadata(properties(65))).toThrow("over 64 properties; no more are accepted");
  });

  test("a value with a size of 2^32-1 is refused at once", () => {
    expect(() => parseMetadata(bytesOf("0141ffffffff00"))).toThrow(/ends within the value of A/);
  });
});

describe("X-Plexo", () => {
  test("is read back as it was written", () => {
    const ours = { version: "1", instanceId: "9af3" };
    expect(plexoIdentity(parseMetadata(encodeMetadata("PAIR", ours)))).toEqual(ours);
  });

  test("the longest message is read back, too, unless it is no such number", () => {
    const ours = { version: "1", instanceId: "9af3", messageBytesMax: 64 * 1024 * 1024 };
    const metadata = encodeMetadata("PAIR", ours);
    expect(plexoIdentity(parseMetadata(metadata))).toEqual(ours);
    expect(hexOf(metadata)).toContain(property("X-Plexo-Message-Max", "67108864"));
    for (const value of ["", "0", "-1", "1e9", "1 MiB", "9".repeat(16)]) {
      const odd = property("X-Plexo", "1/9af3") + property("X-Plexo-Message-Max", value) + compact;
      const identity = { version: "1", instanceId: "9af3" };
      expect(plexoIdentity(parseMetadata(bytesOf(odd)))).toEqual(identity);
    }
  });

  test("a peer without the compact form is not a plexo peer", () => {
    const named = property("X-Plexo", "1/9af3");
    expect(plexoIdentity(parseMetadata(bytesOf(named)))).toBeUndefined();
    const versions = ["yes", "1", "2", "3"].filter((version) =>
      plexoIdentity(parseMetadata(bytesOf(named + property("X-Plexo-Compact", version)))),
    );
    expect(versions).toEqual(["2", "3"]);
  });

  test("values that could not be read again are refused", () => {
    checkPlexoIdentity({ version: "1.0", instanceId: "~Az!" });
    for (const part of ["", "a/b", "a?", "a b", "\u00e9", "a\n"]) {
      expect(() => checkPlexoIdentity({ version: part, instanceId: "a" })).toThrow(UsageError);
      expect(() => checkPlexoIdentity({ version: "1", instanceId: part })).toThrow(UsageError);
    }
  });

  test("a peer without it, or with another form of it, is foreign", () => {
    expect(plexoIdentity(parseMetadata(encodeMetadata("PAIR", undefined)))).toBeUndefined();
    for (const value of ["", "1", "1/", "/abc", "1/a/b", "1/a b", "1/\x07"]) {
      expect(identityIn(value)).toBeUndefined();
    }
  });
});
