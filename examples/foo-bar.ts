/**
 * The messages of sender and responder: a question and its answer. The examples of the Python original
 * use the same.
 */
import type { UUID } from "node:crypto";
import { Neuron, Question } from "plexo";
import { dataClass, pickleCodec } from "plexo/pickle";

export class Foo {
  readonly message: string;
  readonly message_id: UUID;
  readonly message_num: number;
  readonly node_id: string;

  constructor(message: string, messageId: UUID, messageNum: number, nodeId: string) {
    this.message = message;
    this.message_id = messageId;
    this.message_num = messageNum;
    this.node_id = nodeId;
  }
}

export class Bar {
  readonly foo_message_id: UUID;
  readonly node_id: string;

  constructor(fooMessageId: UUID, nodeId: string) {
    this.foo_message_id = fooMessageId;
    this.node_id = nodeId;
  }
}

// In Python, Foo and Bar are dataclasses in the main module.
const foo = dataClass(
  Foo,
  { message: "string", message_id: "uuid", message_num: "integer", node_id: "string" },
  { python: "__main__:Foo" },
);
const bar = dataClass(
  Bar,
  { foo_message_id: "uuid", node_id: "string" },
  { python: "__main__:Bar" },
);
const test = "dev.plexo.test";
export const Foos = new Neuron(Foo, test, pickleCodec(foo));
export const Bars = new Neuron(Bar, test, pickleCodec(bar));

/** Every Foo is answered by a Bar. */
export const Hello = new Question(Foos, Bars);
