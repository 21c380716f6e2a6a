/** Writes plain values into a message, by the layout of its root. */

import { type CapnpStructWriter, CapnpWriter } from "../../protocol/capnp/writer.ts";
import { CodecError } from "../../util/errors.ts";
import { describe } from "../../util/text/describe-value.ts";
import { fieldOf } from "../data/field-of.ts";
import type { ValuePath } from "../data/value-path.ts";
import { stringCodec } from "../string.ts";
import type { ElementType, Field, PointerType, StructLayout } from "./layout.ts";
import type { NumberKind } from "./number.ts";

/** Writes one message. Throws UsageError or CodecError; `place` then has the path of the error. */
export class ValueWriter {
  readonly #place: ValuePath;

  constructor(place: ValuePath) {
    this.#place = place;
  }

  root(layout: StructLayout, value: unknown): Uint8Array {
    const message = new CapnpWriter(layout.size);
    this.#fields(layout, message.root, value);
    return message.finish();
  }

  #fields(layout: StructLayout, target: CapnpStructWriter, value: unknown): void {
    if (typeof value !== "object" || value === null || Array.isArray(value)) {
      throw typeError(value, "an object");
    }
    const { union, fields } = layout;
    let selected: Field | undefined;
    for (const field of fields) {
      const content = fieldOf(value, field.name);
      if (field.member !== undefined) {
        if (content === undefined) continue;
        if (selected !== undefined) throw unionError(fields, `${selected.name} and ${field.name}`);
        selected = field;
      }
      this.#place.enter(field.name);
      this.#field(field, target, content);
      this.#place.leave();
    }
    if (union === undefined) return;
    if (selected?.member === undefined) throw unionError(fields, "none");
    writeNumber(union.number, target.view, target.dataStart + union.start, selected.member);
  }

  #field(field: Field, target: CapnpStructWriter, content: unknown): void {
    switch (field.kind) {
      case "void":
        if (content !== true) throw typeError(content, "true");
        return;
      case "boolean":
        checkBoolean(content);
        if (content !== field.defaultValue) setBit(target.view, target.dataStart, field.bitIndex);
        return;
      case "number":
        writeNumber(field.number, target.view, target.dataStart + field.start, content);
        return;
      case "group":
        this.#fields(field.layout, target, content);
        return;
      case "pointer":
        if (content === undefined && field.to.kind === "struct") return;
        this.#pointer(field.to, target, field.index, content);
    }
  }

  #pointer(to: PointerType, target: CapnpStructWriter, index: number, content: unknown): void {
    switch (to.kind) {
      case "text":
        if (typeof content !== "string") throw typeError(content, "a string");
        target.text(index, stringCodec.encode(content));
        return;
      case "data":
        if (!(content instanceof Uint8Array)) throw typeError(content, "a Uint8Array");
        target.data(index, content);
        return;
      case "struct":
        this.#place.deeper(() =>
          this.#fields(to.layout, target.struct(index, to.layout.size), content),
        );
        return;
      case "list":
        if (!Array.isArray(content)) throw typeError(content, "an array");
        this.#place.deeper(() => this.#list(to.of, target, index, content));
    }
  }

  #list(
    of: ElementType,
    target: CapnpStructWriter,
    index: number,
    elements: readonly unknown[],
  ): void {
    const write = this.#elementWriter(of, target, index, elements.length);
    for (const [at, element] of elements.entries()) {
      this.#place.enter(at);
      write(element, at);
      this.#place.leave();
    }
  }

  /** Allocates the list. @returns A function that writes one element. */
  #elementWriter(
    of: ElementType,
    target: CapnpStructWriter,
    index: number,
    count: number,
  ): (element: unknown, at: number) => void {
    switch (of.kind) {
      case "boolean": {
        const start = target.numbers(index, count, 1);
        return (element, at) => {
          checkBoolean(element);
          if (element) setBit(target.view, start, at);
        };
      }
      case "number": {
        const { number } = of;
        const start = target.numbers(index, count, number.bitCount);
        return (element, at) => {
          writeNumber(number, target.view, start + (at * number.bitCount) / 8, element);
        };
      }
      case "struct": {
        const structs = target.structs(index, count, of.layout.size);
        // "!": there is one struct for each element.
        return (element, at) => this.#fields(of.layout, structs[at]!, element);
      }
      default: {
        const pointers = target.pointers(index, count);
        return (element, at) => this.#pointer(of, pointers, at, element);
      }
    }
  }
}

function setBit(view: DataView, start: number, bitIndex: number): void {
  const at = start + (bitIndex >>> 3);
  view.setUint8(at, view.getUint8(at) | (1 << (bitIndex & 7)));
}

function checkBoolean(content: unknown): asserts content is boolean {
  if (typeof content !== "boolean") throw typeError(content, "a boolean");
}

function writeNumber(number: NumberKind, view: DataView, at: number, content: unknown): void {
  if (!number.fits(content)) throw typeError(content, number.range);
  // "never": `fits` has checked the type.
  number.write(view, at, content as never);
}

function typeError(content: unknown, expected: string): CodecError {
  return new CodecError(`${describe(content)}, where ${expected} belongs`);
}

function unionError(fields: readonly Field[], given: string): CodecError {
  const members = fields.filter(({ member }) => member !== undefined).map(({ name }) => name);
  return new CodecError(`${given} given of ${members.join(", ")}: a union holds exactly one`);
}
