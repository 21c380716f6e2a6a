/** Foo and Bar in the forms in which the peers exchange them. */
import { randomUUID, type UUID } from "node:crypto";
import { Namespace, Neuron, stringCodec } from "plexo";
import { jsonSchemaCodec } from "plexo/json-schema";
import { dataClass, pickleCodec } from "plexo/pickle";

/** The name and the codec of Foo and Bar. */
export interface Form<Foo, Bar> {
  readonly foo: Neuron<Foo>;
  readonly bar: Neuron<Bar>;
  /** Creates the Foo for the fields in a command. */
  fooOfLine(line: Foo): Foo;
  /** The Bar with which the node with this id answers a Foo. */
  answer(foo: Foo, nodeId: string): Bar;
}

const namespace = new Namespace("dev.plexo.test");

/**
 * JSON, checked with the original's schemas. Without an alias, the original names a type after the
 * title as its schema library changes it, so `Foo` becomes `foo`.
 */
export function jsonForm(fooName: string, barName: string) {
  const foo = jsonSchemaCodec({
    type: "object",
    properties: {
      message: { type: "string" },
      message_id: { type: "string" },
      message_num: { type: "number" },
      node_id: { type: "string" },
    },
    required: ["message", "message_id", "message_num", "node_id"],
  });
  const bar = jsonSchemaCodec({
    type: "object",
    properties: { foo_message_id: { type: "string" }, node_id: { type: "string" } },
    required: ["foo_message_id", "node_id"],
  });
  return formOf({
    foo: new Neuron(fooName, namespace, foo),
    bar: new Neuron(barName, namespace, bar),
    fooOfLine: asItIs,
    answer: ({ message_id }, nodeId) => ({ foo_message_id: message_id, node_id: nodeId }),
  });
}

/** Text: a Foo is any text. Its Bar is the id of the answering node, a space and the same text. */
export function stringForm(): Form<string, string> {
  return {
    foo: new Neuron("Foo", namespace, stringCodec),
    bar: new Neuron("Bar", namespace, stringCodec),
    fooOfLine: asItIs,
    answer: (foo, nodeId) => `${nodeId} ${foo}`,
  };
}

class Foo {
  readonly message: string = "";
  readonly message_id: UUID = randomUUID();
  readonly message_num: number = 0;
  readonly node_id: string = "";

  constructor(fields?: Foo) {
    Object.assign(this, fields);
  }
}

class Bar {
  readonly foo_message_id: UUID;
  readonly node_id: string;

  constructor(fooMessageId: UUID, nodeId: string) {
    this.foo_message_id = fooMessageId;
    this.node_id = nodeId;
  }
}

/** Pickle: instances of classes, which are dataclasses of the module `forms` in the original. */
export function pickleForm(): Form<Foo, Bar> {
  const foo = dataClass(
    Foo,
    { message: "string", message_id: "uuid", message_num: "number", node_id: "string" },
    { python: "forms:Foo" },
  );
  const bar = dataClass(
    Bar,
    { foo_message_id: "uuid", node_id: "string" },
    { python: "forms:Bar" },
  );
  return {
    foo: new Neuron(Foo, namespace, pickleCodec(foo)),
    bar: new Neuron(Bar, namespace, pickleCodec(bar)),
    fooOfLine: (line) => new Foo(line),
    answer: ({ message_id }, nodeId) => new Bar(message_id, nodeId),
  };
}

/** A neuron that no program reacts to. */
export function stranger(name: string): Neuron<string> {
  return new Neuron(name, namespace, stringCodec);
}

function asItIs<T>(value: T): T {
  return value;
}

/** Lets the compiler infer Foo and Bar from the codecs. */
function formOf<Foo, Bar>(form: Form<Foo, Bar>): Form<Foo, Bar> {
  return form;
}
