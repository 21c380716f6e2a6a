/** Splits a WebSocket URL, without validating it. */
import { schemeOf } from "../url.ts";

export function partsOf(url: string): { place: string; path: string; query: string } {
  const [, place = "", path = "", query = ""] =
    /^[^:]*:\/\/([^/?]*)([^?]*)\??(.*)$/s.exec(url) ?? [];
  return { place, path, query };
}

export function portDefaultOf(url: string): number {
  return schemeOf(url) === "wss" ? 443 : 80;
}
