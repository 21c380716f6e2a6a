import { expect, test } from "vitest";
import { checkablePartOf } from "./checkable-schema.ts";
import { typesFile } from "./types-file.ts";

function told(topic, schema) {
  return { topic, notation: "json-schema", text: JSON.stringify(schema) };
}

const person = { type: "object", properties: { boss: { $ref: "#/$defs/Person" } } };

test("a file says what the schemas leave open", () => {
  const types = [
    told("dev.hall.Person.json", { $ref: "#/$defs/Person", $defs: { Person: person } }),
    told("dev.hall.Door.msgpack", {
      description: "A door.",
      allOf: [
        { type: "object", properties: { open: { type: "boolean" }, note: {} }, required: ["open"] },
        { type: "object", properties: { at: { type: "string", format: "date-time" } } },
      ],
    }),
    told("dev.hall.Size.json", { type: "number" }),
    told("dev.hall.Size.json", { type: "string", format: "size" }),
    { topic: "dev.hall.Lamp.json" },
    { topic: "dev.hall.Seat.avro", notation: "avro", text: "{}" },
    { topic: "elsewhere.text" },
  ];
  expect(typesFile(types)).toMatchInlineSnapshot(`
    "/**
     * Types found on the network, written by plexo from the schemas of their programs.
     *
     * Required packages: ajv, json-schema-to-ts, msgpackr.
     *
     * Left out, because they do not consist of a namespace, a type and a codec: elsewhere.text.
     */

    import { type Codec, Namespace, Neuron } from "plexo";
    import { jsonCodec } from "plexo/json";
    import { jsonSchemaCodec } from "plexo/json-schema";
    import { msgpackCodec } from "plexo/msgpack";

    const devHall = new Namespace("dev.hall");

    /**
     * \`dev.hall.Door.msgpack\`
     *
     * A door.
     *
     * The schema leaves open: /note.
     *
     * Nothing checks its values on arrival.
     */
    export interface Door {
      open: boolean;
      note?: unknown;
      at?: string | undefined;
      [name: string]: unknown;
    }

    export const Door: Neuron<Door> = new Neuron(
      "Door",
      devHall,
      msgpackCodec<unknown>() as Codec<Door>,
    );

    /**
     * \`dev.hall.Lamp.json\`
     *
     * Its programs give no schema that can be read.
     */
    export type Lamp = unknown;

    export const Lamp: Neuron<Lamp> = new Neuron("Lamp", devHall, jsonCodec<Lamp>());

    /** \`dev.hall.Person.json\` */
    export interface Person {
      boss?: Person | undefined;
      [name: string]: unknown;
    }

    const schemaOfPerson: object = {
      $schema: "https://json-schema.org/draft/2020-12/schema",
      $ref: "#/$defs/Person",
      $defs: { Person: { type: "object", properties: { boss: { $ref: "#/$defs/Person" } } } },
    };

    export const Person: Neuron<Person> = new Neuron(
      "Person",
      devHall,
      jsonSchemaCodec<Person>(schemaOfPerson),
    );

    /** \`dev.hall.Seat.avro\`, with the codec that you give it. */
    export function Seat<T>(codec: Codec<T>): Neuron<T> {
      return new Neuron("Seat", devHall, codec);
    }

    /**
     * \`dev.hall.Size.json\`
     *
     * Its programs have 2 different schemas. This one reads the most of them.
     */
    export type Size = number;

    const schemaOfSize: object = {
      $schema: "https://json-schema.org/draft/2020-12/schema",
      type: "number",
    };

    export const Size: Neuron<Size> = new Neuron("Size", devHall, jsonSchemaCodec<Size>(schemaOfSize));
    "
  `);
});

test("the schema that an earlier file announces does not replace its original", () => {
  const schema = { type: "object", properties: { id: { type: "string", format: "uuid" } } };
  const original = told("dev.hall.Door.json", schema);
  const copy = told("dev.hall.Door.json", {
    $schema: "https://json-schema.org/draft/2020-12/schema",
    ...checkablePartOf(original.text).schema,
  });
  expect(typesFile([copy, original])).toBe(typesFile([original]));
});

test("a file without types is one, too", () => {
  expect(typesFile([])).toMatch(/^\/\*\* Types .* \*\/\n$/);
});

test("the schemas of many types are sorted all at once", () => {
  let readCount = 0;
  const types = Array.from({ length: 1_000 }, (_, at) => ({
    get topic() {
      readCount += 1;
      return `plant.device${at}.Door.json`;
    },
  }));
  expect(typesFile(types)).toContain("export const Device999Door:");
  expect(readCount).toBeLessThan(10 * types.length);
});
