/**
 * The entries that a table of options needs. Only `tsc` checks this file, because vitest removes the
 * types.
 */
import { describe, expectTypeOf, test } from "vitest";
import { checkOptions, type OptionTable } from "../../../src/util/checks/options.ts";

interface Brew {
  readonly name?: string | undefined;
  readonly litres: number;
  readonly kind?: "ale" | "lager" | undefined;
  readonly signal?: AbortSignal | undefined;
  readonly mash?: { readonly celsius?: number | undefined } | undefined;
}

const right = {
  name: "a string",
  litres: "a number",
  kind: "a string",
  signal: "an AbortSignal",
  mash: { celsius: "a number" },
} as const;

describe("a table of options", () => {
  test("needs an entry with the right type for each option, and no others", () => {
    expectTypeOf(right).toExtend<OptionTable<Brew>>();
    expectTypeOf({ ...right, mash: "an object" } as const).toExtend<OptionTable<Brew>>();
    const { name, ...less } = right;
    expectTypeOf(name).toEqualTypeOf<"a string">();
    const tables: readonly OptionTable<Brew>[] = [
      right,
      // @ts-expect-error -- the name is missing
      less,
      // @ts-expect-error -- the litres are a number
      { ...right, litres: "a string" },
      // @ts-expect-error -- inside of the mash the type is another
      { ...right, mash: { celsius: "a string" } },
      // @ts-expect-error -- there is no such option
      { ...right, colour: "a string" },
      // @ts-expect-error -- there is no such kind
      { ...right, name: "a text" },
    ];
    expectTypeOf(tables).toExtend<readonly object[]>();
  });

  test("is refused if an option may be missing, but not undefined", () => {
    // @ts-expect-error -- a program could not pass on a name that it may not have
    const table: OptionTable<{ readonly name?: string }> = { name: "a string" };
    expectTypeOf(table).toExtend<object>();
  });

  test("fits only its own options", () => {
    const brew = { litres: 20 };
    const check = (): void => {
      checkOptions<Brew>("brew", brew, right);
      // @ts-expect-error -- a table of other options
      checkOptions<Brew>("brew", brew, { limit: "a number" });
    };
    expectTypeOf(check).toBeFunction();
  });
});
