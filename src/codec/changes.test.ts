import { expect, test } from "vitest";
import * as z from "zod";
import { jsonCodec } from "./json.ts";
import { judgeSchema } from "./schema-verdict.ts";

const number = z.number().optional();
const text = z.string().optional();
const group = (fields) => z.object(fields).optional();
const codecOf = (fields) => jsonCodec(z.object({ id: z.number(), ...fields }));
const verdictsOf = (one, other) => [
  judgeSchema(codecOf(one), codecOf(other).schema),
  judgeSchema(codecOf(other), codecOf(one).schema),
];
const discount = group({ amount: z.number(), currency: z.string() });

test.each([
  ["discountCents", { discount }],
  ["discount_cents", { discount }],
  ["discountCents", { discounts: group({ total: number }) }],
  ["discountCents", { price: group({ discount: number }) }],
  ["discountCents", { rebate: group({ cents: number }) }],
  ["shippingCents", { shippingCost: group({ amount: number }) }],
])("%s that is moved and renamed is doubtful in both directions", (name, fields) => {
  const doubt = {
    kind: "doubtful",
    obstacle: { reason: expect.stringContaining("probably moved") },
  };
  expect(verdictsOf({ [name]: number }, fields)).toMatchObject([doubt, doubt]);
});

test("a moved and renamed field affects only the messages that have it", () => {
  const writer = codecOf({ discountCents: number });
  const { findingOf } = judgeSchema(codecOf({ discount }), writer.schema);
  const kinds = [{ id: 1 }, { id: 1, discountCents: 500 }].map(
    (order) => findingOf(writer.encode(order)).kind,
  );
  expect(kinds).toEqual(["compatible", "doubtful"]);
});

test.each([
  ["a new object", {}, { discount }],
  [
    "a new object beside the old field",
    { discountCents: number },
    { discountCents: number, discount },
  ],
  ["a removed field and an unrelated object", { legacyCode: number }, { discount }],
  ["a field of another type", { discountCode: text }, { discount: group({ amount: number }) }],
  ["names that end alike", { retryCount: number }, { stats: group({ errorCount: number }) }],
  ["two ids", { userId: text }, { device: group({ id: text }) }],
])("%s is compatible in both directions", (_, one, other) => {
  expect(verdictsOf(one, other)).toEqual([{ kind: "compatible" }, { kind: "compatible" }]);
});
