/** Wrong calls in JavaScript, which no compiler reports, throw an error at once. */
import { type } from "arktype";
import {
  Axon,
  InprocGanglion,
  Namespace,
  Neuron,
  openGanglion,
  Plexus,
  Question,
  stringCodec,
} from "plexo";
import { jsonCodec } from "plexo/json";
import { jsonSchemaCodec } from "plexo/json-schema";
import { describe } from "vitest";
import * as z from "zod";
import { js, testWrongCalls } from "./wrong-call.ts";

const namespace = new Namespace("dev");
const note = new Neuron("Note", namespace, stringCodec);
const nothing = (): void => {};
const bytes = new Uint8Array();

const plexus = new Plexus();
// A failed transmit is also an incident, which is not tested here.
plexus.on("incident", nothing);

describe("an invalid reactant:", () => {
  testWrongCalls([
    [
      "react(neuron)",
      () => plexus.react(note, js(undefined)),
      "the reactant given to react is undefined; give a function",
    ],
    [
      "reactRaw(empty text)",
      () => plexus.reactRaw("", () => {}),
      "the target given to reactRaw is empty; give a topic, or a pattern: > matches all",
    ],
    [
      "reactRaw(topic, value)",
      () => plexus.reactRaw("a.B.json", js(5)),
      "the reactant given to reactRaw is 5; give a function",
    ],
    [
      "axon.react(value)",
      () => plexus.axon(note).react(js("text")),
      'the reactant given to react is "text"; give a function',
    ],
    [
      "on(event)",
      () => plexus.on("incident", js(undefined)),
      'the listener given to on("incident") is undefined; give a function',
    ],
    [
      "on(a misspelt event, listener)",
      () => plexus.on(js("incidnt"), nothing),
      'the event given to on is "incidnt"; give "incident"',
    ],
  ]);
});

describe("an invalid neuron or topic:", () => {
  const neuronOrTopic = "give a Neuron, or a topic as text";
  const aNeuron = "give a Neuron (only reactRaw and transmitRaw take a topic as text)";
  testWrongCalls([
    [
      "react(topic)",
      () => plexus.react(js("a.B.json"), nothing),
      `the neuron given to react is "a.B.json"; ${aNeuron}`,
    ],
    [
      "react()",
      () => plexus.react(js(undefined), nothing),
      `the neuron given to react is undefined; ${aNeuron}`,
    ],
    [
      "reactRaw(number)",
      () => plexus.reactRaw(js(5), nothing),
      `the target given to reactRaw is 5; ${neuronOrTopic}`,
    ],
    [
      "reactRaw(what has a name)",
      () => plexus.reactRaw(js({ name: "a.B.json" }), nothing),
      `the target given to reactRaw is an object; ${neuronOrTopic}`,
    ],
    [
      "transmit(topic, value)",
      () => plexus.transmit(js("a.B.json"), 1),
      'the neuron given to transmit is "a.B.json"; ' +
        "give a Neuron and a value, or an instance of a class",
    ],
    [
      "transmitRaw(null, bytes)",
      () => plexus.transmitRaw(js(null), bytes),
      `the target given to transmitRaw is null; ${neuronOrTopic}`,
    ],
    [
      "ready(number)",
      () => plexus.ready(js(5)),
      `the target given to ready is 5; ${neuronOrTopic}`,
    ],
    [
      "adapt(array)",
      () => plexus.adapt(js([note])),
      `the target given to adapt is an array; ${neuronOrTopic}`,
    ],
    [
      "capable(class)",
      () => plexus.capable(js(Plexus)),
      `the target given to capable is the function Plexus; ${neuronOrTopic}`,
    ],
    [
      "axon(topic)",
      () => plexus.axon(js("a.B.json")),
      `the neuron given to Axon is "a.B.json"; ${aNeuron}`,
    ],
    [
      "relevant: [number]",
      () => new Plexus({ relevant: [js(5)] }),
      `an element of the option relevant is 5; ${neuronOrTopic}`,
    ],
    [
      "ready(pattern)",
      () => plexus.ready("a.>"),
      'part ">" of topic "a.>" has ">" in it; ' +
        "parts of a topic cannot contain dots, white space, control or invisible characters, * or >",
    ],
  ]);
});

describe("objects of another version of plexo:", () => {
  // They have the same fields, but not the prototype of this version.
  const foreign = js(Object.assign({}, new Neuron("Note", namespace, stringCodec)));
  const from =
    "comes from another version of plexo; use one version only (npm ls plexo lists them)";
  testWrongCalls([
    ["react", () => plexus.react(foreign, nothing), `the neuron given to react ${from}`],
    ["adapt", () => plexus.adapt(foreign), `the target given to adapt ${from}`],
    ["transmit", () => plexus.transmit(foreign, "text"), `the neuron given to transmit ${from}`],
    [
      "new Neuron",
      () => new Neuron("Note", js({ parts: ["dev"], path: "dev" }), stringCodec),
      `the namespace given to Neuron ${from}`,
    ],
  ]);
});

describe("an invalid schema:", () => {
  testWrongCalls([
    [
      "jsonSchemaCodec(text)",
      () => jsonSchemaCodec(js("{}")),
      'the schema given to jsonSchemaCodec is "{}"; give an object',
    ],
    [
      "jsonCodec(options)",
      () => jsonCodec(js({ depthMax: 5 })),
      "the schema given to jsonCodec is not a Standard Schema, such as those of zod, valibot and arktype; " +
        "for JSON Schema there is jsonSchemaCodec in plexo/json-schema",
    ],
  ]);
});

describe("an invalid part of a plexus:", () => {
  const aGanglion = "give a ganglion, such as openGanglion opens";
  testWrongCalls([
    [
      "infuse(number)",
      () => plexus.infuse(js(5)),
      `the ganglion given to infuse is 5; ${aGanglion}`,
    ],
    [
      "new Plexus({ ganglia: [a promise] })",
      () => new Plexus({ ganglia: [js(Promise.resolve())] }),
      `the ganglion given to Plexus is a promise, which has to be awaited; ${aGanglion}`,
    ],
    [
      "new Plexus(ganglion)",
      () => new Plexus(js(new InprocGanglion())),
      "what was given to Plexus as options is an instance of InprocGanglion; give { ganglia: [ganglion] }",
    ],
    [
      "new Plexus([ganglion])",
      () => new Plexus(js([new InprocGanglion()])),
      "what was given to Plexus as options is an array; give { ganglia: [ganglion] }",
    ],
    [
      "new Axon(neuron)",
      () => new Axon(note, js(undefined)),
      `the ganglion given to Axon is undefined; ${aGanglion}`,
    ],
  ]);
});

describe("an invalid URL:", () => {
  testWrongCalls([
    [
      "openGanglion()",
      () => openGanglion(js(undefined)),
      "the URL given to openGanglion is undefined; give a string",
    ],
    [
      "openGanglion(an object)",
      () => openGanglion(js(new URL("pair://h:1"))),
      "the URL given to openGanglion is an instance of URL; give a string",
    ],
  ]);
});

describe("an invalid payload:", () => {
  testWrongCalls([
    [
      "transmit(neuron)",
      () => plexus.transmit(note, js(undefined)),
      "transmit got no value for dev.Note.string_UTF-8: use transmit(neuron, value)",
    ],
    [
      "transmitRaw(neuron, text)",
      () => plexus.transmitRaw(note, js("text")),
      'the payload given to transmitRaw is "text"; give a Uint8Array',
    ],
    [
      "transmitRaw(neuron)",
      () => plexus.transmitRaw(note, js(undefined)),
      "the payload given to transmitRaw is undefined; give a Uint8Array",
    ],
    [
      "transmitRaw(neuron, array buffer)",
      () => plexus.transmitRaw(note, js(new ArrayBuffer(1))),
      "the payload given to transmitRaw is an instance of ArrayBuffer; give a Uint8Array",
    ],
  ]);
});

describe("a neuron with invalid arguments:", () => {
  const aCodec = "give an object with a name, and the functions encode and decode";
  const aNamespace = 'give a string such as "dev.brewery", or a Namespace';
  testWrongCalls([
    [
      "no codec",
      () => new Neuron("Note", namespace, js(undefined)),
      `the codec given to Neuron is undefined; ${aCodec}`,
    ],
    [
      "an object",
      () => new Neuron("Note", namespace, js({})),
      `the codec given to Neuron is an object; ${aCodec}`,
    ],
    [
      "a codec without functions",
      () => new Neuron("Note", namespace, js({ name: "json" })),
      `the codec given to Neuron is an object; ${aCodec}`,
    ],
    [
      "what makes a codec",
      () => new Neuron("Note", namespace, js(jsonCodec)),
      "the codec given to Neuron is the function jsonCodec; give what it returns: jsonCodec(…)",
    ],
    [
      "a schema",
      () => new Neuron("Note", namespace, js(z.object({ text: z.string() }))),
      "the codec given to Neuron is a schema; wrap it, as in jsonCodec(schema)",
    ],
    [
      "a schema that is a function",
      () => new Neuron("Note", namespace, js(type({ text: "string" }))),
      "the codec given to Neuron is a schema; wrap it, as in jsonCodec(schema)",
    ],
    [
      "a number as namespace",
      () => new Neuron("Note", js(5), jsonCodec()),
      `the namespace given to Neuron is 5; ${aNamespace}`,
    ],
    [
      "no namespace",
      () => new Neuron("Note", js(stringCodec), js(undefined)),
      `the namespace given to Neuron is an object; ${aNamespace}`,
    ],
    [
      "a number as type",
      () => new Neuron(js(5), namespace, stringCodec),
      "the type given to Neuron is 5; give its name, or a class",
    ],
    [
      "an instance as type",
      () => new Neuron(js({}), namespace, stringCodec),
      "the type given to Neuron is an object; give its name, or a class",
    ],
    [
      "a typeName that is no text",
      () =>
        new Neuron(
          js(
            class {
              static typeName = 5;
            },
          ),
          namespace,
          stringCodec,
        ),
      "a type name is 5; give a string",
    ],
    ["a namespace of a number", () => new Namespace(js(5)), "a namespace part is 5; give a string"],
    [
      "a namespace of an array",
      () => new Namespace(js(["a"])),
      "a namespace part is an array; give a string",
    ],
    [
      "a namespace of nothing",
      () => new Namespace(...(js([]) as [string])),
      "a Namespace needs at least one part",
    ],
    [
      "a namespace inside of another, of a number",
      () => namespace.extend(js(5)),
      "a namespace part is 5; give a string",
    ],
  ]);
});

describe("an error recommends what the guides teach:", () => {
  const question = new Question(note, new Neuron("Reply", namespace, stringCodec));
  const forQuestion = "is a Question; use ask to send a request, and answer to handle requests";
  const keep = 'keep: "FIELD" with the name of the key field, or keep: true for a single value';
  testWrongCalls([
    ["new Plexus(url)", () => new Plexus(js("mesh://")), /; for a URL, use await Plexus\.open/],
    [
      "transmit(question, value)",
      () => plexus.transmit(js(question), "a"),
      `the neuron given to transmit ${forQuestion}`,
    ],
    [
      "react(question)",
      () => plexus.react(js(question), nothing),
      `the neuron given to react ${forQuestion}`,
    ],
    [
      "transmit(an instance of an anonymous class)",
      () => plexus.transmit(new (class {})()),
      /made from class without a name;/,
    ],
    [
      "state(a neuron without keep)",
      () => plexus.state(note),
      `${note.name} is not kept; give its Neuron the option ${keep}`,
    ],
    [
      "durable without keep",
      () => new Neuron("Note", namespace, stringCodec, { durable: true }),
      `the option durable of Neuron applies to kept values; add ${keep}`,
    ],
    [
      "keep: a number",
      () => new Neuron("Note", namespace, stringCodec, { keep: js(5) }),
      "the option keep of Neuron is 5; give the name of the key field, a boolean or a function",
    ],
  ]);
});
