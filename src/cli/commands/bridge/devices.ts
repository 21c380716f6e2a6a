/** What a bridge needs for MQTT devices: their URL parameters, and the module of `--routes`. */
import { type OpenOptions, UsageError } from "plexo";
import { because } from "../../../util/text/failure-reason.ts";
import { importFile } from "../../input/import-file.ts";

/** The first MQTT URL. */
export function brokerUrlIn(urls: readonly string[]): string | undefined {
  return urls.find((url) => /^mqtts?:/i.test(url));
}

/** True if the URL has `?devices` or `?discover`. */
export function readsDevices(url: string): boolean {
  return /[?&](?:discover|devices)(?!=false(?:&|$))(?:[=&]|$)/.test(url);
}

/** @returns The options for each URL. The first MQTT transport gets the routes. @throws {UsageError} */
export async function loadRoutesFor(
  urls: readonly string[],
  file: string | undefined,
): Promise<(url: string) => OpenOptions> {
  if (file === undefined) return () => ({});
  const brokerUrl = brokerUrlIn(urls);
  if (brokerUrl === undefined) {
    throw new UsageError("--routes is for MQTT devices; add a URL such as mqtt://127.0.0.1");
  }
  const routes = await loadRoutes(file);
  // "as": only an MQTT transport has the option `routes`.
  return (url) => (url === brokerUrl ? ({ routes } as OpenOptions) : {});
}

/** The transport checks the routes themselves. @throws {UsageError} */
async function loadRoutes(file: string): Promise<readonly unknown[]> {
  const { default: routes } = await importFile(file).catch((cause: unknown) => {
    throw new UsageError(because(`the routes in ${file} cannot be loaded`, cause), { cause });
  });
  if (Array.isArray(routes)) return routes as readonly unknown[];
  throw new UsageError(`${file} has no routes; write: export default [routeIn(…), routeOut(…)]`, {
    details: { file },
  });
}
