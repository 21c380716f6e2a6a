/** Bundles a program for browsers, and runs it with only the globals that browsers have. */
import { webcrypto } from "node:crypto";
import { resolve } from "node:path";
import { createContext, runInContext } from "node:vm";
import { type OutputChunk, rolldown } from "rolldown";

/** @returns The bundle, made of the built package as users get it, and its exports. */
export async function loadPage(
  path: string,
  warn: (text: string) => void,
): Promise<{ readonly script: OutputChunk; readonly page: unknown }> {
  const build = await rolldown({
    input: resolve(path),
    platform: "browser",
    // Otherwise `plexo` would be found in the sources.
    tsconfig: false,
    // An optional package that is not installed is only a warning.
    logLevel: "silent",
  });
  const { output } = await build.generate({ format: "iife", name: "page", codeSplitting: false });
  await build.close();
  const [script] = output;
  const page: unknown = runInContext(`${script.code}; page`, createContext(browserGlobals(warn)));
  return { script, page };
}

/** What plexo may use of a browser. */
function browserGlobals(warn: (text: string) => void): object {
  return {
    // The functions below make bytes and errors of this realm.
    ...{ Uint8Array, ArrayBuffer, Error, TypeError },
    ...{ AbortController, AbortSignal, DOMException, Event, EventTarget, MessageChannel },
    ...{ TextDecoder, TextEncoder, URL, URLSearchParams },
    ...{ atob, btoa, clearTimeout, performance, queueMicrotask, structuredClone },
    crypto: webcrypto,
    console: { warn },
    // A timer is a number, which has no `unref`.
    setTimeout: (ring: () => void, delayMs?: number) => Number(setTimeout(ring, delayMs)),
  };
}
