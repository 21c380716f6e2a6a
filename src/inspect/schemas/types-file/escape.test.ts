import { runInThisContext } from "node:vm";
import fc from "fast-check";
import { expect, test } from "vitest";
import { tries } from "../../../../test/support/tries.ts";
import { commentOf, quoted, templateOf } from "./escape.ts";
import { literalOf } from "./literal.ts";

/** Text with what ends strings, comments and lines, and what nobody sees. */
const text = fc
  .array(
    fc.oneof(
      fc.string({ unit: "binary" }),
      fc.constantFrom(
        "*/",
        "/*",
        '"',
        "'",
        "`",
        "\\",
        "${",
        "\n",
        "\r",
        "\u2028",
        "\u202e",
        "\ud800",
      ),
      fc.constantFrom("//", "@ts-ignore", "@deprecated", " ", "*", "/", "</script>"),
    ),
  )
  .map((parts) => parts.join(""));

test("a string is the text again, and shows all of it", () => {
  fc.assert(
    fc.property(text, (given) => {
      const literal = quoted(given);
      expect(runInThisContext(literal)).toBe(given);
      expect(runInThisContext(templateOf(given))).toBe(given);
      expect(literal).not.toMatch(/[\p{C}\p{Zl}\p{Zp}]/u);
    }),
    { numRuns: tries(1000) },
  );
});

test("no text ends a comment, or gives the compiler an order", () => {
  fc.assert(
    fc.property(fc.array(text), (given) => {
      const comment = commentOf(given).join("\n");
      if (comment === "") return;
      expect(comment.indexOf("*/")).toBe(comment.length - 2);
      expect(comment).not.toMatch(/(?<!\\)@/);
      expect(comment.replaceAll("\n", "")).not.toMatch(/[\p{C}\p{Zl}\p{Zp}]/u);
    }),
    { numRuns: tries(1000) },
  );
});

test("a literal is the data again, whatever its names are", () => {
  const json = fc
    .jsonValue()
    .chain((inner) => fc.dictionary(fc.oneof(text, fc.constant("__proto__")), fc.constant(inner)));
  fc.assert(
    fc.property(json, (given) => {
      const read = runInThisContext(`JSON.stringify(${literalOf(given, "", 0)})`);
      expect(read).toBe(JSON.stringify(given));
    }),
    { numRuns: tries(300) },
  );
});

test("what is deep in a literal is not written again for each level around it", () => {
  let readCount = 0;
  let value = {
    get leaf() {
      readCount += 1;
      return 1;
    },
  };
  for (let count = 0; count < 150; count += 1) value = { items: value };
  expect(literalOf(value, "", 0)).toContain("leaf: 1");
  expect(readCount).toBeLessThan(50);
});
