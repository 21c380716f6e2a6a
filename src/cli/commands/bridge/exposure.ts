/** Finds a bridge that opens a protected network to one with less protection. */
import { traitsOf } from "../../../ganglion/openable.ts";
import { withLoginHidden } from "../../connect/via.ts";
import type { Shell } from "../../shell.ts";

const key = /[?&](?:key|curve)=/;
const login = /[?&](?:user|credentials|nkey|tokenFile)=/;
/** A Unix-domain socket admits only the same user. */
const isLocal = (url: string): boolean => /^\s*\w+\+ipc:/i.test(url);
const isServer = (url: string): boolean =>
  /^\s*(?:wss|https):.*[?&]bind(?:=true|=?)(?:&|$)/i.test(url);
/** The key of a WebSocket or HTTP server belongs to its certificate, and keeps nobody out. */
const namesKey = (url: string): boolean => key.test(url) && !isServer(url);
const hasTls = (url: string): boolean =>
  /^\s*(?:mqtts|wss|https):|[?&](?:ca=|tls(?!=false|=0))/i.test(url);

function hasKeyIn(env: Shell["env"]): (url: string) => boolean {
  return (url) =>
    namesKey(url) || (Boolean(env["PLEXO_KEY"]) && traitsOf(url.trim()).takesSharedKey === true);
}

/** The URLs that would undo the key of another one. A login over TLS is as good as a key. */
export function openUrlsBesideKey(urls: readonly string[], env: Shell["env"]): readonly string[] {
  const hasKey = hasKeyIn(env);
  if (!urls.some(hasKey)) return [];
  return urls.filter((url) => !hasKey(url) && !isLocal(url) && !(login.test(url) && hasTls(url)));
}

/** The warning for a bridge that forwards all topics between these URLs, if it needs one. */
export function exposureWarning(
  urls: readonly string[],
  env: Shell["env"] = {},
): string | undefined {
  const hasKey = hasKeyIn(env);
  const others = urls.filter((url) => !hasKey(url) && !isLocal(url));
  const keyed = urls.find(hasKey);
  const guarded = keyed ?? urls.find((url) => login.test(url));
  const open = others.find((url) => !login.test(url));
  const clear = keyed === undefined ? undefined : others.find((url) => !hasTls(url));
  const exposed = open ?? clear;
  if (guarded === undefined || exposed === undefined) return undefined;
  const risk =
    open === undefined
      ? `${placeOf(exposed)} is not encrypted, and its clients can read and send`
      : `anyone who can reach ${placeOf(exposed)} can read and send`;
  return (
    `warning: ${risk} all topics of ${placeOf(guarded)}, without its ${keyed ? "key" : "login"}; ` +
    'name those that may cross with --topic, such as --topic "plexo.devices.>"'
  );
}

export function placeOf(url: string): string {
  return withLoginHidden(url).replace(/\?.*/s, "");
}
