/** The schema fingerprint, which identifies the writer's schema in each message. */

const empty = 0xc15d213aa4d7a795n;
const mask = 0xffff_ffff_ffff_ffffn;

/**
 * The fingerprint of a schema in canonical form, in the eight bytes that messages contain. Source:
 * Avro 1.12, "Schema Fingerprints" (CRC-64-AVRO) and "Single-object encoding".
 */
export function fingerprintOf(canonical: string): Uint8Array {
  let fingerprint = empty;
  for (const byte of new TextEncoder().encode(canonical)) {
    let row = (fingerprint ^ BigInt(byte)) & 0xffn;
    for (let bit = 0; bit < 8; bit += 1) row = (row >> 1n) ^ (empty & -(row & 1n) & mask);
    fingerprint = (fingerprint >> 8n) ^ row;
  }
  const bytes = new Uint8Array(8);
  new DataView(bytes.buffer).setBigUint64(0, fingerprint, true);
  return bytes;
}
