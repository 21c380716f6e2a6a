/** The types of MQTT routes. Only `tsc` checks this file, because vitest removes the types. */
import { expectTypeOf, test } from "vitest";
import * as z from "zod";
import { jsonCodec } from "../../../src/codec/json.ts";
import { Namespace } from "../../../src/core/namespace.ts";
import { Neuron } from "../../../src/core/neuron.ts";
import { type Captures, type Route, routeIn, routeOut } from "../../../src/devices/routes/index.ts";

const brewery = new Namespace("dev.brewery");
const reading = z.object({ tank: z.string(), celsius: z.number(), note: z.string().optional() });
const Temperature = new Neuron("Temperature", brewery, jsonCodec(reading), { keep: true });
const Chiller = new Neuron("Chiller", brewery, jsonCodec<{ name: string; isOn: boolean }>());

/** `body` is only compiled, never called. */
function compiled(body: () => Route[]): () => Route[] {
  return body;
}

test("captures are typed from the topic", () => {
  expectTypeOf<Captures<"a/{b}/tilt_{c}-{d}/{...e}">>().toEqualTypeOf<{
    readonly b: string;
    readonly c: string;
    readonly d: string;
    readonly e: string;
  }>();
});

test("read gets the schema's output and the captures, and returns the neuron's value", () => {
  const body = compiled(() => [
    routeIn("tele/{tank}/SENSOR", Temperature, {
      payload: z.object({ probe: z.string().transform(Number) }),
      read: (payload, captures) => {
        expectTypeOf(payload).toEqualTypeOf<{ probe: number }>();
        expectTypeOf<keyof typeof captures>().toEqualTypeOf<"tank">();
        return { tank: captures.tank, celsius: payload.probe };
      },
      staleAfterMs: ({ celsius }) => celsius,
    }),
    routeIn("a/{id}", Temperature, {
      readAll: (payload, { id }, text) => {
        expectTypeOf(payload).toBeUnknown();
        return [{ tank: id, celsius: Number(text) }];
      },
    }),
    // @ts-expect-error The topic has no such capture.
    routeIn("a/{id}", Temperature, { read: (_, { tank }) => ({ tank, celsius: 1 }) }),
    // @ts-expect-error The result lacks a field.
    routeIn("a/{tank}", Temperature, { read: (_, { tank }) => ({ tank }) }),
    // @ts-expect-error It must be synchronous.
    routeIn("a/{tank}", Temperature, { read: async () => ({ tank: "A", celsius: 1 }) }),
    // @ts-expect-error Only one of them.
    routeIn("a/{tank}", Temperature, { field: "celsius", read: () => undefined }),
  ]);
  expectTypeOf(body).toBeFunction();
});

test("without read, captures and field must be fields of the neuron", () => {
  const body = compiled(() => [
    routeIn("a/{tank}", Temperature),
    routeIn("a/+/{...tank}", Temperature, { field: "celsius" }),
    routeIn(String(1), Temperature, { field: "celsius" }),
    // @ts-expect-error A misspelled capture.
    routeIn("a/{tnak}", Temperature),
    // @ts-expect-error A capture is no number.
    routeIn("a/{celsius}", Temperature),
    // @ts-expect-error A misspelled field.
    routeIn("a/{tank}", Temperature, { field: "celcius" }),
    // @ts-expect-error Nothing provides the tank.
    routeIn("a/b", Temperature, { field: "celsius" }),
  ]);
  expectTypeOf(body).toBeFunction();
});

test("gather names a capture, which read does not get", () => {
  const body = compiled(() => [
    routeIn("a/{tank}/{part}", Temperature, { gather: "part", quietMs: 10 }),
    routeIn("a/{tank}/{part}", Temperature, {
      gather: "part",
      read: (parts, captures) => {
        expectTypeOf(parts).toEqualTypeOf<Readonly<Record<string, unknown>>>();
        expectTypeOf<keyof typeof captures>().toEqualTypeOf<"tank">();
        return undefined;
      },
    }),
    // @ts-expect-error The topic has no such capture.
    routeIn("a/{tank}", Temperature, { gather: "part" }),
  ]);
  expectTypeOf(body).toBeFunction();
});

test("the captures of routeOut are string or number fields", () => {
  const body = compiled(() => [
    routeOut(Chiller, "cmnd/{name}/POWER", { write: ({ isOn }) => (isOn ? "ON" : "OFF") }),
    routeOut(Temperature, "a/{tank}/{celsius}", { field: "note" }),
    // @ts-expect-error A misspelled capture.
    routeOut(Chiller, "cmnd/{nmae}/POWER"),
    // @ts-expect-error A boolean is no level.
    routeOut(Chiller, "cmnd/{isOn}"),
    // @ts-expect-error Commands are never retained.
    routeOut(Chiller, "cmnd/{name}", { retain: true }),
  ]);
  expectTypeOf(body).toBeFunction();
});
