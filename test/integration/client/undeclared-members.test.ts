import { AnswerError, Neuron, Question } from "plexo";
import { jsonCodec } from "plexo/json";
import { expect, test } from "vitest";
import * as z from "zod";
import { namespace } from "../../support/neurons.ts";
import { collect, serve, visit } from "./site.ts";

const row = { name: "Ada", hash: "x1" };
const named = { name: "Ada" };

/** The readers have no schema, so they show every member that was sent. */
function typesOf(codec) {
  const neuronOf = (name, options) => new Neuron(name, namespace, codec, options);
  return {
    Event: neuronOf("Event"),
    Kept: neuronOf("Kept", { keep: "name" }),
    Find: new Question(neuronOf("Find"), neuronOf("Found")),
    Fail: new Question(neuronOf("Fail"), neuronOf("Never"), { failure: codec }),
    List: new Question(neuronOf("List"), neuronOf("Listed")),
  };
}

test.each(["plexus", "client"])(
  "a %s sends only declared members, and reports that",
  async (way) => {
    const own = typesOf(jsonCodec(z.object({ name: z.string() })));
    const raw = typesOf(jsonCodec());
    const site = await serve();
    const sender = way === "plexus" ? site.plexus : (await visit(site)).client;
    const reader = (await visit(site)).client;
    const reported = [];
    sender.on("incident", ({ kind, topic }) => {
      if (kind === "undeclared-member") reported.push(topic.split(".").at(-2));
    });

    const events = await collect(reader, raw.Event);
    await sender.transmit(own.Event, row);
    await sender.transmit(own.Event, row);
    await expect.poll(() => events).toEqual([named, named]);

    await sender.transmit(own.Kept, row);
    const state = reader.state(raw.Kept);
    await expect.poll(() => state.fresh("Ada")).toEqual(named);

    const requests = [];
    const responder = reader.answer(raw.Find, (request) => requests.push(request) && named);
    await responder.ready;
    await sender.ask(own.Find, row);
    expect(requests).toEqual([named]);

    await sender.answer(own.List, async function* () {
      yield row;
      yield row;
    }).ready;
    expect(await reader.ask(raw.List, named)).toEqual(named);

    await sender.answer(own.Fail, () => {
      throw new AnswerError("no", { data: row });
    }).ready;
    const error = await reader.ask(raw.Fail, named).catch((cause) => cause);
    expect(error.data).toEqual(named);

    expect(reported).toEqual(["Event", "Kept", "Find", "Listed", "Fail"]);
  },
);

test("a server with an older type forwards the members of a newer sender", async () => {
  const older = typesOf(jsonCodec(z.object({ name: z.string() })));
  const newer = typesOf(jsonCodec(z.object({ name: z.string(), hash: z.string() })));
  const site = await serve({ types: [older.Kept, older.Find] });
  const own = await collect(site.plexus, older.Kept);
  const [sender, reader] = [(await visit(site)).client, (await visit(site)).client];
  await sender.transmit(newer.Kept, row);
  await expect.poll(() => own).toEqual([named]);
  const state = reader.state(newer.Kept);
  await expect.poll(() => state.fresh("Ada")).toEqual(row);
  await sender.answer(newer.Find, (request) => request).ready;
  expect(await reader.ask(newer.Find, row)).toEqual(row);
});
