/**
 * The CBOR decoder.
 *
 * Source: RFC 8949, section 3: three bits of major type, then five bits for the length of the
 * argument.
 */
import { objectCost } from "../../util/value-budget.ts";
import { BinaryReader, Fields } from "../binary/reader.ts";
import { tagDecoders } from "./tags.ts";

const indefinite = 31;
const breakByte = 0xff;

export class CborReader extends BinaryReader {
  protected override value(levelsLeft: number): unknown {
    const first = this.uint(1);
    const major = first >> 5;
    const info = first & 0x1f;
    switch (major) {
      case 0:
        return info === 27 ? this.wide(this.uint64()) : this.#argument(info);
      case 1:
        return info === 27 ? this.wide(-1n - this.uint64()) : -1 - this.#argument(info);
      case 2:
        return info === indefinite
          ? joined(this.#pieces(major, (byteCount) => this.bytes(byteCount)))
          : this.bytes(this.#argument(info));
      case 3:
        return info === indefinite
          ? this.#pieces(major, (byteCount) => this.text(byteCount)).join("")
          : this.text(this.#argument(info));
      case 4:
        return info === indefinite
          ? this.#elementsUntilBreak(levelsLeft)
          : this.elements(this.#argument(info), levelsLeft);
      case 5:
        return info === indefinite
          ? this.#fieldsUntilBreak(levelsLeft)
          : this.fields(this.#argument(info), levelsLeft);
      case 6:
        return this.#tagged(this.#argument(info), levelsLeft);
      default:
        return this.#simple(info);
    }
  }

  #argument(info: number): number {
    if (info < 24) return info;
    if (info > 27) this.refuse(`additional information ${info}, which is not defined here`);
    return this.uint(1 << (info - 24));
  }

  #simple(info: number): unknown {
    switch (info) {
      case 20:
        return false;
      case 21:
        return true;
      case 22:
        return null;
      case 23:
        return undefined;
      case 25:
        return floatFromHalf(this.uint(2));
      case 26:
        return this.float(4);
      case 27:
        return this.float(8);
      default:
        return this.refuse("a simple value that is not false, true, null or undefined");
    }
  }

  /** Reads the chunks of an indefinite-length string, which must all have this major type. */
  #pieces<Piece>(major: number, read: (byteCount: number) => Piece): Piece[] {
    const pieces: Piece[] = [];
    while (!this.#passBreak()) {
      const first = this.uint(1);
      if (first >> 5 !== major) this.refuse("text or bytes with a piece of another type");
      this.spend(1);
      pieces.push(read(this.#argument(first & 0x1f)));
    }
    return pieces;
  }

  #passBreak(): boolean {
    if (this.peek() !== breakByte) return false;
    this.skip(1);
    return true;
  }

  #elementsUntilBreak(levelsLeft: number): unknown[] {
    this.checkDepth(levelsLeft);
    this.spend(objectCost - 1);
    const elements: unknown[] = [];
    while (!this.#passBreak()) {
      this.spend(1);
      elements.push(this.element(levelsLeft));
    }
    // The copy has no spare room, which would triple the size of a short array.
    return elements.slice();
  }

  #fieldsUntilBreak(levelsLeft: number): object {
    this.checkDepth(levelsLeft);
    this.spend(objectCost - 1);
    const fields = new Fields();
    while (!this.#passBreak()) {
      this.spend(2);
      this.field(fields, levelsLeft);
    }
    return fields.object;
  }

  #tagged(tag: number, levelsLeft: number): unknown {
    this.checkDepth(levelsLeft);
    const decodeTag = tagDecoders.get(tag) ?? this.refuse(`tag ${tag}, which is not supported`);
    const value = decodeTag(this.value(levelsLeft - 1));
    if (value === undefined) this.refuse(`tag ${tag} with invalid content`);
    if (value instanceof Date) return this.date(value.getTime());
    return typeof value === "bigint" ? this.wide(value) : value;
  }

  protected override key(): unknown {
    const major = this.peek() >> 5;
    return major === 3 || major < 2
      ? this.value(0)
      : this.refuse("a key that is neither text nor an integer");
  }
}

function joined(pieces: readonly Uint8Array[]): Uint8Array {
  const whole = new Uint8Array(pieces.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const piece of pieces) {
    whole.set(piece, at);
    at += piece.length;
  }
  return whole;
}

/** Decodes a half-precision (16-bit) float. Source: RFC 8949, appendix D. */
function floatFromHalf(half: number): number {
  const exponent = (half >> 10) & 0x1f;
  const digits = half & 0x3ff;
  const sign = half & 0x8000 ? -1 : 1;
  if (exponent === 0) return sign * digits * 2 ** -24;
  if (exponent < 31) return sign * (digits + 1_024) * 2 ** (exponent - 25);
  return digits === 0 ? sign * Number.POSITIVE_INFINITY : Number.NaN;
}
