/** The URL to which a WebSocket client connects. */
import { pageLocation } from "../../io/websocket.ts";
import { UsageError } from "../../util/errors.ts";

/** Returns the absolute URL. @throws {UsageError} */
export function checkedSocketUrl(what: string, text: string | undefined): URL {
  const url = urlOf(text);
  if (
    url !== undefined &&
    /^wss?:$/.test(url.protocol) &&
    url.username + url.password + url.hash === ""
  )
    return url;
  throw new UsageError(
    `${what} must be ws://HOST:PORT/PATH or wss://HOST:PORT/PATH, ` +
      "without a login or a fragment; in a page, a path is enough",
  );
}

function urlOf(text: string | undefined): URL | undefined {
  try {
    return text
      ? new URL(new URL(text, pageLocation()?.href).href.replace(/^http/, "ws"))
      : undefined;
  } catch {
    return undefined;
  }
}
