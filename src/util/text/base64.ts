/** Converts between bytes and base64 without `Buffer`. */

// Declared here, because the protocols import this file, and compile without the types of a platform.
declare function atob(text: string): string;
declare function btoa(binary: string): string;

/** The number of arguments of a call is limited. */
const chunkBytes = 8_192;

export function base64Of(bytes: Uint8Array): string {
  let binary = "";
  for (let at = 0; at < bytes.length; at += chunkBytes) {
    binary += String.fromCharCode(...bytes.subarray(at, at + chunkBytes));
  }
  return btoa(binary);
}

/** Returns undefined unless the text is exactly what `base64Of` would write. */
export function bytesOfBase64(text: string): Uint8Array | undefined {
  let binary: string;
  try {
    binary = atob(text);
  } catch {
    return undefined;
  }
  // `atob` also accepts white space and missing padding.
  if (btoa(binary) !== text) return undefined;
  return new Uint8Array(binary.length).map((_, at) => binary.charCodeAt(at));
}
