import { describe, expect, test } from "vitest";
import { stringCodec } from "../codec/string.ts";
import { Namespace } from "../core/namespace.ts";
import { Neuron } from "../core/neuron.ts";
import { UsageError } from "../util/errors.ts";
import { Filter } from "./filter.ts";

const note = new Neuron("Note", new Namespace("dev"), stringCodec);

describe("a filter", () => {
  test("lets everything pass by default", () => {
    expect(new Filter({}).passes("any.thing.json")).toBe(true);
  });

  test("accepts all if the pattern for all topics is relevant, and nothing is ignored", () => {
    expect(new Filter({ relevant: [">"] }).acceptsAll).toBe(true);
    expect(new Filter({ relevant: ["dev.>"] }).acceptsAll).toBe(false);
    expect(new Filter({ relevant: [">"], ignored: [note] }).acceptsAll).toBe(false);
  });

  test("lets only the relevant pass, by neuron or by pattern", () => {
    const filter = new Filter({ relevant: [note, "dev.brewery.>"] });
    expect(filter.passes(note.name)).toBe(true);
    expect(filter.passes("dev.brewery.Beer.json")).toBe(true);
    expect(filter.passes("dev.Beer.json")).toBe(false);
    expect(new Filter({ relevant: [] }).passes(note.name)).toBe(false);
  });

  test("lets nothing pass that is ignored, relevant or not", () => {
    const filter = new Filter({ relevant: ["dev.>"], ignored: [note, "dev.*.json"] });
    expect(filter.passes(note.name)).toBe(false);
    expect(filter.passes("dev.Beer.json")).toBe(false);
    expect(filter.passes("dev.Beer.text")).toBe(true);
  });

  test("lets only its codecs pass, given as codecs or by name", () => {
    const filter = new Filter({ codecs: [stringCodec, "json"] });
    expect(filter.passes(note.name)).toBe(true);
    expect(filter.passes("dev.Beer.json")).toBe(true);
    expect(filter.passes("dev.json.text")).toBe(false);
  });

  test("refuses invalid patterns", () => {
    expect(() => new Filter({ relevant: ["dev..>"] })).toThrow(UsageError);
    expect(() => new Filter({ ignored: ["dev.>.x"] })).toThrow(UsageError);
  });
});
