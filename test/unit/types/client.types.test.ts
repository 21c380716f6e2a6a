/** The types of a client. Only `tsc` checks this file, because vitest removes the types. */
import { expectTypeOf, test } from "vitest";
import type { Client } from "../../../src/client/index.ts";
import type { WebSocketGanglion } from "../../../src/ganglion/websocket/index.ts";
import type { Neuron, Plexus, Question, State } from "../../../src/index.ts";
import type { ClientServer } from "../../../src/server/clients/index.ts";

interface Reading {
  readonly tank: string;
  readonly celsius: number;
}

type Body = (
  client: Client,
  neuron: Neuron<Reading>,
  question: Question<Reading, boolean>,
) => unknown;

/** `body` is only compiled, never called. */
function compiled(body: Body): Body {
  return body;
}

test("a client has the signatures of a plexus, and the status of its transport", () => {
  expectTypeOf(
    compiled(() => {
      type Shared = "transmit" | "withdraw" | "react" | "state" | "ask" | "answer" | "on" | "close";
      expectTypeOf<Client>().toExtend<Pick<Plexus, Shared>>();
      expectTypeOf<Client["status"]>().toEqualTypeOf<WebSocketGanglion["status"]>();
    }),
  ).toBeFunction();
});

test("values have the types of their neurons", () => {
  expectTypeOf(
    compiled((client, neuron, question) => {
      expectTypeOf(client.state(neuron, { keys: ["A"] })).toEqualTypeOf<State<Reading>>();
      expectTypeOf(client.ask(question, { tank: "A", celsius: 7 })).toEqualTypeOf<
        Promise<boolean>
      >();
      client.react(neuron, (value) => expectTypeOf(value).toEqualTypeOf<Reading>());
      client.answer(question, ({ celsius }) => celsius > 0, { keys: ["A"] });
    }),
  ).toBeFunction();
});

test("wrong values and unsupported options do not compile", () => {
  expectTypeOf(
    compiled(async (client, neuron, question) => {
      // @ts-expect-error: a field is missing
      await client.transmit(neuron, { tank: "A" });
      // @ts-expect-error: a field is missing
      await client.ask(question, { tank: "A" });
      // @ts-expect-error: only a plexus reaches NATS subjects
      await client.ask(question, { tank: "A", celsius: 7 }, { subject: "tanks.set" });
      // @ts-expect-error: the reply is a boolean
      client.answer(question, () => "yes");
      // @ts-expect-error: keys are strings
      client.state(neuron, { keys: [1] });
    }),
  ).toBeFunction();
});

test("a client server takes only values of the neuron's type", () => {
  expectTypeOf(async (server: ClientServer, neuron: Neuron<Reading>) => {
    expectTypeOf(server.transmit(neuron, { tank: "A", celsius: 1 })).toEqualTypeOf<Promise<void>>();
    expectTypeOf(server.withdraw(neuron, "A")).toEqualTypeOf<Promise<boolean>>();
    // @ts-expect-error A field is missing.
    await server.transmit(neuron, { tank: "A" });
    // @ts-expect-error A field has another type.
    await server.transmit(neuron, { tank: "A", celsius: "1" });
    // @ts-expect-error A key is a string.
    await server.withdraw(neuron, 1);
  }).toBeFunction();
});
