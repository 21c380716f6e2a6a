/** Pickle's arbitrary-size integers: two's complement, little-endian. */

const pairs = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, "0"));

/** Returns a number if the integer is safe, else a bigint. */
export function integerFrom(bytes: Uint8Array): number | bigint {
  if (bytes.length === 0) return 0;
  return smallest(BigInt.asIntN(bytes.length * 8, BigInt(`0x${reversedHex(bytes)}`)));
}

/** Converts a safe integer to a number. */
export function smallest(integer: bigint): number | bigint {
  const number = Number(integer);
  return Number.isSafeInteger(number) ? number : integer;
}

/** Returns the shortest encoding. */
export function bytesOfInteger(integer: bigint): Uint8Array {
  // The magnitude; the sign takes one more bit.
  const digits = (integer < 0n ? ~integer : integer).toString(16);
  const byteCount = Math.floor(bitCountOf(digits) / 8) + 1;
  return reversedBytes(BigInt.asUintN(byteCount * 8, integer).toString(16), byteCount);
}

/** Converts hexadecimal digits to little-endian bytes, padded with zeros. */
export function reversedBytes(digits: string, byteCount: number): Uint8Array {
  const bytes = new Uint8Array(byteCount);
  for (let index = 0, end = digits.length; end > 0; index += 1, end -= 2) {
    bytes[index] = Number.parseInt(digits.slice(Math.max(end - 2, 0), end), 16);
  }
  return bytes;
}

function reversedHex(bytes: Uint8Array): string {
  let digits = "";
  for (let index = bytes.length - 1; index >= 0; index -= 1) digits += pairs[bytes[index] ?? 0];
  return digits;
}

function bitCountOf(digits: string): number {
  return (digits.length - 1) * 4 + (32 - Math.clz32(Number.parseInt(digits.charAt(0), 16)));
}
