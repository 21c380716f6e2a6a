/** A line of text for a terminal, in pieces that may be coloured. */
import { styleText } from "node:util";

type Format = "bold" | "dim" | "green" | "yellow" | "red" | "cyan";
type Piece = string | { readonly text: string; readonly format: Format };
export type Line = readonly Piece[];

export interface LineOptions {
  readonly colours: boolean;
  /**
   * The width of the terminal. Longer lines are cut, because a wrapped line would spoil a view that is
   * drawn in place.
   */
  readonly columns: number;
}

export function lineText(line: Line, { colours, columns }: LineOptions): string {
  let room = columns;
  let text = "";
  for (const piece of line) {
    const format = typeof piece === "string" ? undefined : piece.format;
    const cut = (typeof piece === "string" ? piece : piece.text).slice(0, room);
    room -= cut.length;
    text += format !== undefined && colours ? painted(format, cut) : cut;
  }
  return text;
}

/**
 * Returns whether the stream is a terminal with colours whose user has not disabled them by NO_COLOR.
 */
export function showsColours(stream: NodeJS.WriteStream): boolean {
  return stream.isTTY && stream.hasColors();
}

function painted(format: Format, text: string): string {
  // `showsColours` has already checked the stream.
  return styleText(format, text, { validateStream: false });
}
