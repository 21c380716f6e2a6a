/**
 * The MessagePack decoder.
 *
 * Source: the specification of MessagePack, "Formats": what each first byte means, and the
 * extension type -1, a timestamp of 4, 8 or 12 bytes.
 */
import { BinaryReader } from "../binary/reader.ts";

const timestampType = 0xff;

export class MessagePackReader extends BinaryReader {
  protected override value(levelsLeft: number): unknown {
    const first = this.uint(1);
    if (first < 0x80) return first;
    if (first >= 0xe0) return first - 0x100;
    if (first < 0x90) return this.fields(first & 0x0f, levelsLeft);
    if (first < 0xa0) return this.elements(first & 0x0f, levelsLeft);
    if (first < 0xc0) return this.text(first & 0x1f);
    return this.#longer(first, levelsLeft);
  }

  #longer(first: number, levelsLeft: number): unknown {
    switch (first) {
      case 0xc0:
        return null;
      case 0xc2:
        return false;
      case 0xc3:
        return true;
      case 0xc4: // bin 8, 16, 32
      case 0xc5:
      case 0xc6:
        return this.bytes(this.uint(1 << (first - 0xc4)));
      case 0xc7: // ext 8, 16, 32
      case 0xc8:
      case 0xc9:
        return this.#extension(this.uint(1 << (first - 0xc7)));
      case 0xca: // float 32, 64
      case 0xcb:
        return this.float(4 << (first - 0xca));
      case 0xcc: // uint 8, 16, 32
      case 0xcd:
      case 0xce:
        return this.uint(1 << (first - 0xcc));
      case 0xcf:
        return this.wide(this.uint64());
      case 0xd0: // int 8, 16, 32
      case 0xd1:
      case 0xd2:
        return this.int(1 << (first - 0xd0));
      case 0xd3:
        return this.wide(BigInt.asIntN(64, this.uint64()));
      case 0xd4: // fixext 1, 2, 4, 8, 16
      case 0xd5:
      case 0xd6:
      case 0xd7:
      case 0xd8:
        return this.#extension(1 << (first - 0xd4));
      case 0xd9: // str 8, 16, 32
      case 0xda:
      case 0xdb:
        return this.text(this.uint(1 << (first - 0xd9)));
      case 0xdc: // array 16, 32
      case 0xdd:
        return this.elements(this.uint(2 << (first - 0xdc)), levelsLeft);
      case 0xde: // map 16, 32
      case 0xdf:
        return this.fields(this.uint(2 << (first - 0xde)), levelsLeft);
      default:
        return this.refuse(`the byte ${first}, which begins no value`);
    }
  }

  #extension(byteCount: number): Date | undefined {
    const type = this.uint(1);
    // msgpackr encodes undefined this way.
    if (type === 0 && byteCount === 1 && this.uint(1) === 0) return undefined;
    if (type !== timestampType) {
      this.refuse(
        `extension type ${type < 0x80 ? type : type - 0x100}; only timestamps are accepted`,
      );
    }
    switch (byteCount) {
      case 4:
        return this.date(this.uint(4) * 1_000);
      case 8: {
        // 30 bits of nanoseconds, 34 of seconds.
        const high = this.uint(4);
        return this.#timestamp(high >>> 2, (high & 3) * 2 ** 32 + this.uint(4));
      }
      case 12:
        return this.#timestamp(this.uint(4), Number(BigInt.asIntN(64, this.uint64())));
      default:
        return this.refuse(`a timestamp of ${byteCount} bytes`);
    }
  }

  #timestamp(nanoseconds: number, seconds: number): Date {
    return this.date(seconds * 1_000 + Math.floor(nanoseconds / 1_000_000));
  }

  protected override key(): unknown {
    const first = this.peek();
    const isText = (first >= 0xa0 && first < 0xc0) || (first >= 0xd9 && first <= 0xdb);
    const isInteger = first < 0x80 || first >= 0xe0 || (first >= 0xcc && first <= 0xd3);
    return isText || isInteger
      ? this.value(0)
      : this.refuse("a key that is neither text nor an integer");
  }
}
