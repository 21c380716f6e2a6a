/**
 * Splits text that arrives in pieces into lines. Text after the last line feed is ignored.
 *
 * node:readline also ends lines at U+2028 and U+2029, which may occur in JSON.
 */
export function splitLines(take: (line: string) => void): (piece: string) => void {
  let rest = "";
  return (piece) => {
    const lines = (rest + piece).split("\n");
    rest = lines.pop() ?? "";
    for (const line of lines) take(line);
  };
}
