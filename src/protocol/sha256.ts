/**
 * SHA-256, for short inputs. Web Crypto is asynchronous, and absent in insecure pages. Source: FIPS 180-4,
 * sections 4.2.2, 5.3.3 and 6.2.
 */

let primes: readonly number[] | undefined;
let constants: Int32Array | undefined;

/** Returns the eight words of the hash. */
export function sha256(bytes: Uint8Array): Int32Array {
  primes ??= firstPrimes(64);
  constants ??= Int32Array.from(primes, (prime) => fractionOf(Math.cbrt(prime)));
  const hash = Int32Array.from(primes.slice(0, 8), (prime) => fractionOf(Math.sqrt(prime)));
  const message = padded(bytes);
  const schedule = new Int32Array(64);
  const wordAt = (index: number): number => schedule[index] ?? 0;
  for (let start = 0; start < message.byteLength; start += 64) {
    let [a = 0, b = 0, c = 0, d = 0, e = 0, f = 0, g = 0, h = 0] = hash;
    for (let round = 0; round < 64; round++) {
      if (round < 16) schedule[round] = message.getInt32(start + 4 * round);
      else {
        const [early, late] = [wordAt(round - 15), wordAt(round - 2)];
        const sigma0 = rotate(early, 7) ^ rotate(early, 18) ^ (early >>> 3);
        const sigma1 = rotate(late, 17) ^ rotate(late, 19) ^ (late >>> 10);
        schedule[round] = wordAt(round - 16) + sigma0 + wordAt(round - 7) + sigma1;
      }
      const sum1 = rotate(e, 6) ^ rotate(e, 11) ^ rotate(e, 25);
      const first = h + sum1 + ((e & f) ^ (~e & g)) + (constants[round] ?? 0) + wordAt(round);
      const sum0 = rotate(a, 2) ^ rotate(a, 13) ^ rotate(a, 22);
      const second = sum0 + ((a & b) ^ (a & c) ^ (b & c));
      [a, b, c, d, e, f, g, h] = [(first + second) | 0, a, b, c, (d + first) | 0, e, f, g];
    }
    hash.set([a, b, c, d, e, f, g, h].map((word, index) => word + (hash[index] ?? 0)));
  }
  return hash;
}

/** Appends a one bit, zeros, and the length in bits, up to a multiple of 64 bytes. */
function padded(bytes: Uint8Array): DataView {
  const message = new Uint8Array(64 * Math.ceil((bytes.length + 9) / 64));
  message.set(bytes);
  message[bytes.length] = 0x80;
  const view = new DataView(message.buffer);
  view.setBigUint64(message.length - 8, BigInt(8 * bytes.length));
  return view;
}

function rotate(word: number, bitCount: number): number {
  return (word >>> bitCount) | (word << (32 - bitCount));
}

/** The first 32 bits of the fractional part. */
function fractionOf(root: number): number {
  return (root % 1) * 2 ** 32;
}

function firstPrimes(count: number): number[] {
  const found: number[] = [];
  for (let number = 2; found.length < count; number++) {
    if (found.every((prime) => number % prime !== 0)) found.push(number);
  }
  return found;
}
