/** Mutations quote compiled code. Trying them takes minutes; this shows at once that a quote is out of date. */
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { mutations } from "./agreement/mutations.ts";
import { keptMutations } from "./kept/mutations.ts";
import { edited } from "./mutated-build.ts";
import { questionMutations } from "./requests/mutations.ts";

test.each([...mutations, ...keptMutations, ...questionMutations])(
  "the mutation $name fits the code that was built",
  ({ name, edits }) => {
    for (const edit of edits) {
      const text = readFileSync(`build/${edit.file}`, "utf8");
      expect(edited(name, text, edit)).not.toBe(text);
    }
  },
);

test.each([
  ["b();", 0],
  ["a(); a();", 2],
])("an edit is refused in %j, where its code occurs %i times", (text, count) => {
  const edit = { file: "core.js", code: "a();", broken: "" };
  expect(() => edited("no-a", text, edit)).toThrow(`no-a: core.js has this ${count} times`);
});
