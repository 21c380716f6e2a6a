/** Chooses and opens the transports of a command, from `--via` or the environment. */
import { type Ganglion, type OpenOptions, type Plexus, UsageError } from "plexo";
import { makeGanglion } from "../../plexus/open-ganglion.ts";
import { traitsOf } from "../../plexus/openable.ts";
import { unlessAborted } from "../../util/waiting/abort.ts";
import { report, type Shell } from "../shell.ts";

/** The default. It needs no address, so commands without options reach each other. */
export const viaDefault = "mesh://";

/** Returns the URLs from the options, or else from `PLEXO_VIA`, or else the default. */
export function chooseVia(
  given: readonly string[],
  env: Readonly<Record<string, string | undefined>>,
): readonly string[] {
  if (given.length > 0) return given;
  const urls = splitUrls(env["PLEXO_VIA"] ?? "");
  return urls.length > 0 ? urls : [viaDefault];
}

/**
 * Removes the parameters with which a command that only listens would take messages away from the
 * programs that use the same URL.
 * @param keepsService True for a recorder, whose durable position lets it resume after a restart.
 */
export function asPassive(urls: readonly string[], shell: Shell, keepsService = false): string[] {
  return urls.map((url) => {
    const [, place, query = ""] = /^(\s*(?:nats|mqtts?):[^?]*)\?(.*)$/i.exec(url) ?? [];
    if (place === undefined) return url;
    const parameters = query.split("&").flatMap((each) => {
      const takes = /^group=./.test(each) || (/^service=./.test(each) && !keepsService);
      if (!takes) return each;
      report(shell, `${each} is ignored, so that this command takes no messages from the programs`);
      return [];
    });
    return parameters.length > 0 ? `${place}?${parameters.join("&")}` : place;
  });
}

/** Splits at white space, and at commas before a scheme: other commas are part of a URL. */
function splitUrls(text: string): readonly string[] {
  return text.split(/\s+|,+(?=[a-z][a-z0-9+.-]*:\/\/|\s|$)/i).filter((url) => url !== "");
}

/**
 * Opens all `urls` and adds them to `plexus`, which closes them.
 * @throws {UsageError} if a URL is malformed. @throws {TransportError} if a transport cannot be
 *   opened. @throws {Interruption} while it waits for a server.
 */
export async function joinAll(
  plexus: Plexus,
  urls: readonly string[],
  options: OpenOptions,
  interruption: AbortSignal,
): Promise<readonly Ganglion[]> {
  const ganglia: Ganglion[] = [];
  for (const url of urls) {
    // A transport that may wait forever joins first, so that the plexus reports why, and closes it.
    const waits = /[?&]waitForServer(?:=(?:true)?)?(?:&|$)/.test(url);
    const waiting = waits ? await makeGanglion(url, options) : undefined;
    const ganglion = waiting ?? (await openConnected(url, options, interruption));
    plexus.infuse(ganglion);
    if (waiting !== undefined) await unlessAborted(Promise.resolve(waiting.opened), interruption);
    ganglia.push(ganglion);
  }
  return ganglia;
}

/**
 * Like `openGanglion`, but also fails where a program would keep trying to reach its server.
 * @throws {TransportError} if the server is unreachable. @throws {Interruption} while it connects.
 */
export async function openConnected(
  url: string,
  options: OpenOptions,
  interruption?: AbortSignal,
): Promise<Ganglion> {
  const { connectErrorOf } = traitsOf(url.trim());
  const ganglion = await makeGanglion(url, options);
  // The error that is thrown says the same as the incident.
  const muting = connectErrorOf && ganglion.on("incident", () => {});
  try {
    await unlessAborted(Promise.resolve(ganglion.opened), interruption);
    const error = connectErrorOf?.(ganglion);
    if (error !== undefined) throw error;
    return ganglion;
  } catch (error) {
    await ganglion.close();
    throw error;
  } finally {
    muting?.unsubscribe();
  }
}

/** @throws {UsageError} if no message can arrive over `url`. */
export function checkCanReceive(url: string): void {
  const why = traitsOf(url).whyCannotReceive?.(url);
  if (why !== undefined) throw new UsageError(why, { details: { url } });
}

/** @throws {UsageError} if no message can be sent over `url`. */
export function checkCanSend(url: string): void {
  const why = traitsOf(url).whyCannotSend?.(url);
  if (why !== undefined) throw new UsageError(why, { details: { url } });
}

/** @throws {UsageError} if a URL is repeated. */
export function checkDistinct(urls: readonly string[]): void {
  const repeated = urls.find((url, index) => urls.indexOf(url) !== index);
  if (repeated !== undefined) {
    throw new UsageError(`${withLoginHidden(repeated)} is given twice; name each network once`);
  }
}

/** Hides the credentials in a URL, because printed text may end up in a log. */
export function withLoginHidden(url: string): string {
  return url.replace(/:\/\/.*@/, "://LOGIN@");
}
