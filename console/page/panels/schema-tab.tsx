/** Shows the schema of a type as a table of fields, and its source. */
import type { VNode } from "preact";
import { useMemo } from "preact/hooks";
import type { TypeDetail } from "../../../src/server/console/api.ts";
import { Empty } from "../controls.tsx";
import { indented, syntaxErrorOf } from "./json-text.ts";
import { Listing } from "./listing.tsx";
import { choiceText, type Shape, shapeOf } from "./schema/shape.ts";

const notationNames = new Map([
  ["json-schema", "JSON Schema"],
  ["avro", "Avro schema"],
  ["protobuf", "Protocol Buffers schema"],
  ["capnp", "Cap'n Proto schema"],
]);

export function SchemaTab({ detail }: { readonly detail: TypeDetail }): VNode {
  const { schema, formSchema, readability } = detail;
  const jsonSchema = schema?.notation === "json-schema" ? schema.text : formSchema;
  const text = schema?.text ?? "";
  const shape = useMemo(() => shapeOf(jsonSchema ?? ""), [jsonSchema]);
  const source = useMemo(() => (syntaxErrorOf(text) === undefined ? indented(text) : text), [text]);
  if (schema === undefined) {
    return readability === "encrypted" ? (
      <Empty icon="lock" title="No schema">
        The programs of an encrypted type do not announce its fields.
      </Empty>
    ) : (
      <Empty icon="info" title="No schema">
        <p>No program announces one. Give the codec a schema to get fields, units and a form:</p>
        <pre class="listing">
          {'jsonCodec(z.object({\n  celsius: z.number().meta({ unit: "°C" }),\n}))'}
        </pre>
      </Empty>
    );
  }
  return (
    <div class="document">
      {shape !== undefined && <Fields shape={shape} />}
      <Listing
        title={notationNames.get(schema.notation) ?? schema.notation}
        text={source || "The source is too long for its program to announce."}
      />
    </div>
  );
}

function Fields({ shape }: { readonly shape: Shape }): VNode {
  const rows = shape.kind === "object" ? shape.children.flatMap(flatten) : flatten(shape);
  return (
    <table class="fields">
      {shape.kind === "object" && shape.description && <caption>{shape.description}</caption>}
      <thead>
        <tr>
          {["Field", "Type", "Unit", "Description"].map((heading) => (
            <th key={heading} scope="col">
              {heading}
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {rows.map(({ path, typeText, isOptional, choices, range, unit, description }) => (
          <tr key={JSON.stringify(path)}>
            <th scope="row">
              <code>{path.join(".").replaceAll(".[]", "[]") || "(the value)"}</code>
              {isOptional && <span class="faint small"> optional</span>}
            </th>
            <td>
              {typeText}
              <div class="faint small">
                {typeText === "boolean" ? "" : (range ?? choices.map(choiceText).join(", "))}
              </div>
            </td>
            <td>{unit}</td>
            <td>{description}</td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}

function flatten(shape: Shape): readonly Shape[] {
  return [shape, ...shape.children.flatMap(flatten)];
}
