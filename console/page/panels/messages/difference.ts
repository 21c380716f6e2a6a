/** Compares a message with the previous one of its key. */
import { type Token, tokensOf } from "../json-text.ts";

export interface MarkedToken extends Token {
  readonly change?: "added" | "changed";
  /** The previous text of a changed value. */
  readonly previous?: string;
}

export interface Difference {
  readonly tokens: readonly MarkedToken[];
  /** The paths of the values that only the previous message has. */
  readonly removed: readonly string[];
}

export function differenceOf(json: string, previousJson: string | undefined): Difference {
  const current = tokensOf(json);
  if (previousJson === undefined) return { tokens: current, removed: [] };
  const unmatched = new Map<string, string>();
  for (const { kind, path, text } of tokensOf(previousJson)) {
    if (kind === "value") unmatched.set(path, text);
  }
  const tokens = current.map((token): MarkedToken => {
    if (token.kind !== "value") return token;
    const previous = unmatched.get(token.path);
    unmatched.delete(token.path);
    if (previous === undefined) return { ...token, change: "added" };
    return previous === token.text ? token : { ...token, change: "changed", previous };
  });
  return { tokens, removed: [...unmatched.keys()] };
}
