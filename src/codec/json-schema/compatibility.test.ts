import { Ajv2020 } from "ajv/dist/2020.js";
import fc from "fast-check";
import { describe, expect, test } from "vitest";
import { Comparison } from "./compatibility.ts";
import type { Part } from "./subschema.ts";

/** What stands in the way of a reader, as `path: reason`; a doubt with a question mark. */
function obstacles(reader: Part, writer: Part): string[] {
  const found = new Comparison(reader, writer).obstacles();
  return found.map(({ path, reason, isDoubt }) => `${path}: ${reason}${isDoubt ? "?" : ""}`);
}

const reading = {
  type: "object",
  properties: { tank: { type: "string" }, celsius: { type: "number" } },
  required: ["tank", "celsius"],
};

function readingWith(more: { properties?: object; required?: string[] }): Part {
  return {
    ...reading,
    properties: { ...reading.properties, ...more.properties },
    required: [...reading.required, ...(more.required ?? [])],
  };
}

/** What a reader of numbers says to a writer of anything. */
function notNumbers(path: string): string[] {
  const others = ["null", "boolean", "string", "array", "object"];
  return others.map((type) => `${path}: the reader takes number, not ${type}`);
}

describe("a reader takes", () => {
  const unit = { enum: ["C", "F"] };
  const tree = {
    $ref: "#/$defs/Node",
    $defs: {
      Node: {
        type: "object",
        properties: { n: { type: "number" }, next: { $ref: "#/$defs/Node" } },
      },
    },
  };
  const share = (type: string): Part => ({ $ref: "#/$defs/50%", $defs: { "50%": { type } } });
  const treeOfIntegers = JSON.parse(JSON.stringify(tree).replace("number", "integer")) as Part;

  test.each<[string, Part, Part]>([
    ["its own version, whatever stands in it", { not: { if: true } }, { not: { if: true } }],
    ["a property more, which it does not know", reading, readingWith({ properties: { unit } })],
    ["one less, where it may be left out", readingWith({ properties: { unit } }), reading],
    ["integers where it takes numbers", { type: "number" }, { type: "integer" }],
    ["a union where it has every branch", { type: ["string", "null"] }, { enum: ["a", null] }],
    ["null where it is nullable", { type: "string", nullable: true }, { type: ["string", "null"] }],
    [
      "no null where a list leaves it out",
      { type: "string" },
      { type: "string", nullable: true, enum: ["a"] },
    ],
    [
      "branches in another order",
      { anyOf: [{ type: "null" }, { type: "number" }] },
      { oneOf: [{ type: "integer" }, { type: "null" }] },
    ],
    ["narrower limits", { type: "integer", exclusiveMinimum: 0 }, { type: "integer", minimum: 1 }],
    ["a value that fits its pattern", { type: "string", pattern: "^a" }, { const: "ab" }],
    ["a narrower type that contains itself", tree, treeOfIntegers],
    ["a type whose name has a percent sign", share("number"), share("integer")],
    [
      "a map of a narrower kind",
      { additionalProperties: { type: "number" } },
      {
        type: "object",
        additionalProperties: { type: "integer" },
      },
    ],
    [
      "a property more in objects that may have others, which are assumed not to be sent",
      { properties: { tank: { type: "string" }, unit }, additionalProperties: {} },
      { type: "object", properties: { tank: { type: "string" } }, additionalProperties: {} },
    ],
    [
      "the first property of an object that had none",
      { properties: { unit } },
      { type: "object", properties: {}, additionalProperties: {} },
    ],
    [
      "a property beside names by a pattern that does not match it",
      { properties: { unit }, patternProperties: { "^x": {} } },
      { type: "object", patternProperties: { "^x": {} } },
    ],
    [
      "a tuple with more in it than it names, unless it says that there is no more",
      { prefixItems: [{ type: "number" }] },
      { type: "array", prefixItems: [{ type: "number" }, { type: "string" }] },
    ],
    [
      "tuples of draft 07 in those of 2020-12",
      { prefixItems: [{ type: "number" }], items: false },
      {
        type: "array",
        items: [{ type: "integer" }],
        additionalItems: false,
      },
    ],
  ])("%s", (_what, reader, writer) => {
    expect(obstacles(reader, writer)).toEqual([]);
  });

  test.each<[string, Part, Part, string[]]>([
    [
      "a property that it requires and the writer may leave out",
      readingWith({ properties: { unit }, required: ["unit"] }),
      readingWith({ properties: { unit } }),
      ["/unit: the reader requires it, and the writer may leave it out"],
    ],
    [
      "another type, at its place",
      reading,
      readingWith({ properties: { celsius: { type: ["number", "null"] } } }),
      ["/celsius: the reader takes number, not null"],
    ],
    [
      "a value that its list lacks",
      unit,
      { enum: ["C", "K"] },
      [': the reader takes only "C", "F", not "K"'],
    ],
    [
      "what it refuses by additionalProperties",
      { ...reading, additionalProperties: false },
      readingWith({ properties: { unit } }),
      ["/unit: the reader does not allow this member"],
    ],
    [
      "longer text",
      { type: "string", maxLength: 3 },
      { type: "string", maxLength: 5 },
      [": the reader takes at most 3 characters, there may be 5"],
    ],
    [
      "numbers below its least",
      { type: "number", minimum: 0 },
      { type: "number", minimum: -1 },
      [": the reader takes numbers from 0 only"],
    ],
    [
      "elements of another kind",
      { type: "array", items: { type: "number" } },
      { type: "array", items: { type: "string" } },
      ["/*: the reader takes number, not string"],
    ],
    [
      "more elements than a closed tuple has",
      { prefixItems: [{ type: "number" }], items: false },
      { type: "array", prefixItems: [{ type: "number" }, { type: "string" }] },
      ["/1: the reader does not allow this member"],
    ],
    [
      "null of a nullable type",
      reading,
      readingWith({ properties: { tank: { type: "string", nullable: true } } }),
      ["/tank: the reader takes string, not null"],
    ],
    [
      "anything under a name that the writer requires without a type",
      { properties: { x: { type: "number" } } },
      { type: "object", required: ["x"] },
      notNumbers("/x"),
    ],
    [
      "a required name without a type that it has no place for",
      { ...reading, additionalProperties: false },
      readingWith({ required: ["unit"] }),
      ["/unit: the reader does not allow this member"],
    ],
    [
      "a map of anything as one of numbers",
      { additionalProperties: { type: "number" } },
      { type: "object", additionalProperties: {} },
      notNumbers("/*"),
    ],
    [
      "a map of anything where it knows the type of a name",
      { properties: { x: { type: "number" } } },
      { type: "object", additionalProperties: true },
      notNumbers("/x"),
    ],
    [
      "anything under a name that matches a pattern",
      { properties: { x: { type: "number" } } },
      { type: "object", patternProperties: { "^x": {} } },
      notNumbers("/x"),
    ],
    [
      "a wider type that contains itself",
      treeOfIntegers,
      tree,
      ["/n: the reader takes integer, not number"],
    ],
  ])("not %s", (_what, reader, writer, expected) => {
    expect(obstacles(reader, writer)).toEqual(expected);
  });

  test("of several branches, the error names the most similar one", () => {
    const shape = (kind: string, size: string): Part => ({
      type: "object",
      properties: { kind: { const: kind }, size: { type: size } },
      required: ["kind", "size"],
    });
    const reader = { oneOf: [shape("tank", "number"), shape("barrel", "number")] };
    expect(obstacles(reader, shape("barrel", "string"))).toEqual([
      "/size: the reader takes number, not string",
    ]);
  });
});

describe("unions in unions", () => {
  const object = (properties: Record<string, Part>): Part => ({ type: "object", properties });
  /** As many levels, each a choice of three; all differ from one another. */
  const nested = (levels: number, leaf: string, tagOf?: (branch: number) => string): Part =>
    levels === 0
      ? { type: leaf }
      : {
          anyOf: [0, 1, 2].map((branch) =>
            object({
              ...(tagOf && { kind: { const: tagOf(branch) } }),
              [`in${levels}`]: nested(levels - 1, leaf, tagOf),
            }),
          ),
        };

  test("are distinguished by a constant at any depth", () => {
    const tagged = (leaf: string): Part => nested(6, leaf, (branch) => `kind ${branch}`);
    expect(obstacles(tagged("number"), tagged("integer"))).toEqual([]);
    expect(obstacles(tagged("integer"), tagged("number"))).toEqual([
      "/in6/in5/in4/in3/in2/in1: the reader takes integer, not number",
    ]);
    expect(
      obstacles(
        tagged("number"),
        nested(6, "number", () => "other"),
      ),
    ).toEqual(['/kind: the reader takes only "kind 0", not "other"']);
  });

  test("are compared if a constant distinguishes hundreds of types with a long list in common", {
    tags: "long",
  }, () => {
    const countries = Array.from({ length: 249 }, (_, index) => `country ${index}`);
    const events = (count: number, size: Part): Part => ({
      oneOf: Array.from({ length: count }, (_, index) =>
        object({ kind: { const: `event ${index}` }, country: { enum: countries }, size }),
      ),
    });
    const [integer, number] = [{ type: "integer" }, { type: "number" }];
    expect(obstacles(events(500, number), events(500, integer))).toEqual([]);
    expect(obstacles(events(15, integer), events(15, number))).toEqual([
      "/size: the reader takes integer, not number",
    ]);
  });

  test("are given up after a while if nothing distinguishes them", { tags: "long" }, () => {
    const choices = Array.from({ length: 40 }, () => ({ type: ["string", "number"] }));
    const none = { allOf: [{ type: "null" }, ...choices.map((each) => ({ anyOf: [each, each] }))] };
    expect(obstacles({ type: "null" }, none)).toEqual([
      ": the schemas are too intricate to compare?",
    ]);
    expect(obstacles(nested(9, "integer"), nested(9, "number"))).toEqual([
      ": the schemas are too intricate to compare?",
    ]);
  });
});

describe("in doubt", () => {
  test("are keywords that only a validator understands, unless the writer has the same", () => {
    const email = { type: "string", format: "email" };
    expect(obstacles(email, { type: "string" })).toEqual([
      ': the reader has format "email", which does not bind the writer?',
    ]);
    expect(obstacles(email, { ...email, maxLength: 5 })).toEqual([]);
  });

  test("are references by $id, and to other documents, at their place", () => {
    const node = { $id: "Node", properties: { next: { $ref: "Node" }, size: { type: "number" } } };
    const other = { ...node, properties: { ...node.properties, size: { type: "string" } } };
    const doubt = '$ref "Node" is not followed, only "#/..." is';
    expect(obstacles({ type: "object", ...node }, { type: "object", ...other })).toEqual([
      `/next: ${doubt}?`,
      "/size: the reader takes number, not string",
    ]);
    const reader = { anyOf: [{ $ref: "other.json#/$defs/Name" }, { type: "null" }] };
    expect(obstacles(reader, { type: "null" })).toEqual([]);
    expect(obstacles(reader, { type: "string" })).toEqual([
      expect.stringMatching(/^: \$ref "other\.json.*\?$/),
    ]);
  });

  test("are patterns that are invalid with the flag u, which validators may omit", () => {
    const pattern = "^[\\w-.]$";
    const doubt = expect.stringMatching(/^: Invalid regular expression: .*\?$/) as string;
    expect(obstacles({ type: "string", pattern }, { const: "a" })).toEqual([doubt]);
    const map = { type: "object", patternProperties: { [pattern]: { type: "string" } } };
    expect(obstacles(map, { type: "object", properties: { a: { type: "string" } } })).toEqual([
      doubt,
    ]);
  });

  test("are schemas that directly refer to themselves", () => {
    const endless = { $ref: "#", title: "endless" };
    expect(obstacles(reading, endless)).toEqual([": the schemas are too intricate to compare?"]);
    expect(obstacles(endless, reading)).toEqual([": the schemas are too intricate to compare?"]);
  });
});

test("without obstacles, the reader's validator accepts every value that the writer's accepts", {
  tags: "long",
}, () => {
  const { schema } = fc.letrec<{ schema: Part }>((tie) => {
    const number = fc.nat({ max: 3 });
    const limits = fc.record(
      { minimum: number, exclusiveMaximum: number, multipleOf: fc.constantFrom(1, 2, 0.5) },
      { requiredKeys: [] },
    );
    const inner = tie("schema");
    return {
      schema: fc.oneof(
        { maxDepth: 3, depthIdentifier: "schema" },
        fc.constantFrom<Part>(
          true,
          { type: "string" },
          { type: "boolean" },
          { type: ["null", "integer"] },
          { type: "integer", nullable: true },
        ),
        limits.map((each) => ({ type: "number", ...each })),
        fc.record({ type: fc.constant("string"), minLength: number, maxLength: number }),
        fc.record({
          enum: fc.subarray([0, 1, 2.5, "a", "ab", null, true, [], [1], { a: 1 }], {
            minLength: 1,
          }),
        }),
        fc.record({ anyOf: fc.array(inner, { minLength: 1, maxLength: 3 }) }),
        fc.record({ allOf: fc.array(inner, { minLength: 1, maxLength: 2 }) }),
        fc.record({ type: fc.constant("array"), items: inner, maxItems: number }),
        fc.record({ type: fc.constant("array"), prefixItems: fc.tuple(inner), items: inner }),
        fc.record({ type: fc.constant("object"), additionalProperties: inner }),
        fc.record({
          type: fc.constant("object"),
          properties: fc.dictionary(fc.constantFrom("a", "b"), inner),
          required: fc.subarray(["a", "b"]),
          additionalProperties: fc.oneof(fc.constant(false), inner),
        }),
      ),
    };
  });
  const scalar = fc.constantFrom<unknown>(
    0,
    1,
    2,
    3,
    0.5,
    2.5,
    -1,
    "",
    "a",
    "ab",
    "abcd",
    null,
    true,
  );
  const member = fc.oneof(scalar, fc.array(scalar, { maxLength: 2 }));
  const value = fc.oneof(
    scalar,
    fc.array(member, { maxLength: 4 }),
    fc.dictionary(fc.constantFrom("a", "b", "c"), member),
  );
  const ajv = new Ajv2020({ strict: false });
  let provenCount = 0;
  fc.assert(
    fc.property(
      schema,
      schema,
      fc.array(value, { minLength: 20, maxLength: 40 }),
      (reader, writer, values) => {
        // A writer that names properties is assumed to send no others, even if its schema is open.
        const text = JSON.stringify(writer);
        fc.pre(!text.includes('"properties"') || !text.includes("true"));
        if (new Comparison(reader, writer).obstacles().length > 0) return;
        const [takes, writes] = [ajv.compile(reader), ajv.compile(writer)];
        for (const each of values.filter((sample) => writes(sample))) {
          provenCount += 1;
          expect({ each, isTaken: takes(each) }).toEqual({ each, isTaken: true });
        }
        ajv.removeSchema();
      },
    ),
    { numRuns: 500 },
  );
  expect(provenCount).toBeGreaterThan(20);
});
