/**
 * Decodes a text file, and drops its byte order mark. The text is UTF-8 unless the mark says UTF-16,
 * which `>` writes in Windows PowerShell.
 */
export function decodeFileText(bytes: Uint8Array): string {
  return new TextDecoder(encodingOf(bytes)).decode(bytes);
}

export function encodingOf([first, second]: Uint8Array): string {
  if (first === 0xff && second === 0xfe) return "utf-16le";
  if (first === 0xfe && second === 0xff) return "utf-16be";
  return "utf-8";
}
