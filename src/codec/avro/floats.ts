/**
 * Reads and writes floats through one shared DataView. Creating a DataView or Buffer for each
 * message would take longer than the rest of the encoding.
 */
const view = new DataView(new ArrayBuffer(8));
const scratch = new Uint8Array(view.buffer);

/** Reads the little-endian double that begins at `start`, which must be inside `bytes`. */
export function readFloat64(bytes: Uint8Array, start: number): number {
  // "!": inside `bytes`, as the caller has checked.
  for (let index = 0; index < 8; index += 1) scratch[index] = bytes[start + index]!;
  return view.getFloat64(0, true);
}

export function writeFloat64(bytes: Uint8Array, start: number, number: number): void {
  view.setFloat64(0, number, true);
  for (let index = 0; index < 8; index += 1) bytes[start + index] = scratch[index]!;
}

/** Reads the little-endian 32-bit float that begins at `start`. */
export function readFloat32(bytes: Uint8Array, start: number): number {
  for (let index = 0; index < 4; index += 1) scratch[index] = bytes[start + index]!;
  return view.getFloat32(0, true);
}

export function writeFloat32(bytes: Uint8Array, start: number, number: number): void {
  view.setFloat32(0, number, true);
  for (let index = 0; index < 4; index += 1) bytes[start + index] = scratch[index]!;
}
