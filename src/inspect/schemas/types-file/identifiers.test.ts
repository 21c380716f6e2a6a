import { isIdentifierPart, isIdentifierStart, ScriptTarget } from "typescript";
import { expect, test } from "vitest";
import { identifierOf, Names } from "./identifiers.ts";

test("a name is an identifier, is free, and is none of the language", () => {
  const names = new Names();
  const wanted = ["Door", "Door", "class", "1st", "a-b", "a_b", "größe", "😀", "Uint8Array", ""];
  expect(wanted.map((each) => names.take(each))).toEqual([
    "Door",
    "Door_2",
    "class_2",
    "_1st",
    "a_b",
    "a_b_2",
    "größe",
    "_",
    "Uint8Array_2",
    "__2",
  ]);
});

test("a letter that TypeScript 5.4 does not know is none of an identifier", () => {
  const letters = ["・", "･", "\u200d", "ⱟ", "ㆻ", "鿿", "ꭨ"];
  expect(letters.map((each) => identifierOf(`a${each}b`))).toEqual(letters.map(() => "a_b"));
  expect(identifierOf("größe温度センサー")).toBe("größe温度センサー");
});

test("the compiler knows every letter of an identifier", () => {
  const unknown = Array.from({ length: 0x10000 }, (_, code) => code).filter((code) => {
    const [first, ...others] = identifierOf(String.fromCodePoint(code));
    const isKnown = isIdentifierStart(first.codePointAt(0), ScriptTarget.ES2022);
    return (
      !isKnown ||
      !others.every((each) => isIdentifierPart(each.codePointAt(0), ScriptTarget.ES2022))
    );
  });
  expect(unknown).toEqual([]);
});
