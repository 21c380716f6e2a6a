/** Imports a module of a page, and survives an outage of its server. */
import { systemClock } from "./clock.ts";

const retryMsMax = 2_000;

/**
 * Retries for as long as the browser cannot fetch the module.
 * @param exported A name that the module exports.
 * @throws (rejects) what the module itself throws.
 */
export async function importRetrying<M extends object>(
  load: () => Promise<M>,
  exported: string,
): Promise<M> {
  let url: string | undefined;
  for (let count = 0; ; count += 1) {
    try {
      if (url === undefined) return await load();
      // Browsers remember that a URL has failed. A bundler may have nested the module in its chunk.
      const chunk = (await import(
        /* @vite-ignore */ /* webpackIgnore: true */ `${url}?retry=${count}`
      )) as object;
      const found = [chunk, ...(Object.values(chunk) as unknown[])].find(
        (each) => exported in Object(each),
      );
      if (found !== undefined) return found as M;
      url = undefined;
    } catch (cause) {
      // The texts of Chromium, Firefox, Safari and webpack. The last two retry the same URL.
      const text = String(cause);
      if (!/dynamically imported module|module script failed|Loading chunk/.test(text)) throw cause;
      url ??= /imported module: ([^\s?]+)/.exec(text)?.[1];
    }
    await new Promise<void>((resolve) =>
      systemClock.startTimer(Math.min(100 * 2 ** count, retryMsMax), resolve),
    );
  }
}
