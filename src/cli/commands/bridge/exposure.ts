/** Decides which topics `plexo bridge` and `plexo serve` forward between a protected network and an open one. */
import { UsageError } from "plexo";
import { traitsOf } from "../../../plexus/openable.ts";
import { withLoginHidden } from "../../connect/via.ts";
import type { Shell } from "../../shell.ts";
import { brokerUrlIn, readsDevices } from "./devices.ts";

export const deviceTopics = "plexo.devices.>";

/** What keeps others out of a network. A `local` one does not leave this machine, and one with `no key` would with a key. */
type Protection = "key" | "encrypted login" | "unencrypted login" | "no key" | "local" | "none";

/** For each protection, the weaker ones that would undo it. */
const undoneBy: Readonly<Record<Protection, readonly Protection[]>> = {
  key: ["none", "unencrypted login"],
  "encrypted login": ["none"],
  "unencrypted login": ["none"],
  "no key": [],
  local: [],
  none: [],
};

interface NamingFlags {
  readonly topic?: readonly string[] | undefined;
  readonly routes?: string | undefined;
}

/**
 * Finds the URLs that would undo the protection of another one. Each may carry only the topics that the
 * user has named: those of `--topic`, and the device topics if it reads devices.
 * @param urls The transports. An HTTP gateway is no network, and checks its own token.
 * @returns The topics, by URL.
 * @throws {UsageError} if the user has named no topic for such a URL.
 */
export function topicsOfOpenUrls(
  urls: readonly string[],
  { topic: named = [], routes }: NamingFlags,
  env: Shell["env"],
): ReadonlyMap<string, readonly string[]> {
  const topicsByUrl = new Map<string, readonly string[]>();
  for (const url of urls) {
    const protection = protectionOf(url, env);
    // Forgetting the key must not give a broker for devices the topics that the key would withhold.
    const mayLackKey = readsDevices(url) && routes === undefined;
    const exposed = urls.find((other) => {
      const its = protectionOf(other, env);
      return undoneBy[its === "no key" && mayLackKey ? "key" : its].includes(protection);
    });
    if (exposed === undefined) continue;
    const hasDevices = readsDevices(url) || (routes !== undefined && url === brokerUrlIn(urls));
    const topics = hasDevices ? [deviceTopics, ...named] : named;
    if (topics.length === 0) throw exposureError(url, exposed, env);
    topicsByUrl.set(url, topics);
  }
  return topicsByUrl;
}

export function hasKey(url: string, env: Shell["env"]): boolean {
  return protectionOf(url, env) === "key";
}

/** The notice that a URL does not carry all topics. */
export function limitNotice(url: string, topics: readonly string[]): string {
  return `${placeOf(url)} carries only ${[...new Set(topics)].join(", ")}; --topic adds others`;
}

/** Does not validate the URL: opening it does. */
function protectionOf(given: string, env: Shell["env"]): Protection {
  const url = given.trim();
  const query = new URLSearchParams(url.split("?")[1]);
  const hasAny = (...names: readonly string[]): boolean => names.some((name) => query.has(name));
  if (traitsOf(url).takesSharedKey === true) {
    if (hasAny("key") || env["PLEXO_KEY"]) return "key";
    if (hasAny("open") && query.get("open") !== "false") return "none";
    return hasAny("interface") ? "local" : "no key";
  }
  // The `key` of a WebSocket server belongs to its own certificate, and keeps nobody out.
  if (hasAny("curve") || (/^mqtts:/i.test(url) && hasAny("key"))) return "key";
  // A Unix-domain socket admits only the same user.
  if (/^\w+\+ipc:/i.test(url)) return "local";
  if (!hasAny("passwordFile", "credentials", "nkey", "tokenFile")) return "none";
  const requiresTls = hasAny("tls") && !["false", "0"].includes(query.get("tls") ?? "");
  const isEncrypted = /^(?:mqtts|wss):/i.test(url) || hasAny("ca") || requiresTls;
  return isEncrypted ? "encrypted login" : "unencrypted login";
}

function exposureError(url: string, exposed: string, env: Shell["env"]): UsageError {
  const weakness = protectionOf(url, env) === "none" ? "is open" : "is not encrypted";
  return new UsageError(
    `${placeOf(exposed)} has a ${hasKey(exposed, env) ? "key" : "login"}, but ${placeOf(url)} ${weakness}; ` +
      'name the topics that may cross, as in --topic "dev.public.>", or all with --topic ">"',
  );
}

function placeOf(url: string): string {
  return withLoginHidden(url).replace(/\?.*/s, "");
}
