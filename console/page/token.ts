/** The token that the command printed in its URL. */
import { type Signal, signal } from "@preact/signals";

const storageKey = "plexo-token";

export const token: Signal<string | undefined> = signal(stored());

/** Moves a token from the URL to the browser's storage, so that a copied URL has none. */
export function takeToken(): boolean {
  const parameters = new URLSearchParams(location.hash.slice(1));
  const found = parameters.get("token");
  if (found === null) return false;
  parameters.delete("token");
  history.replaceState(null, "", `#${parameters.toString()}`);
  setToken(found);
  return true;
}

export function setToken(text: string): void {
  // Other characters cannot stand in a header.
  token.value = /^[!-~]+$/.test(text) ? text : undefined;
  try {
    // A tab keeps its own token, and a new tab or a restarted browser takes the last one.
    for (const storage of [sessionStorage, localStorage])
      storage.setItem(storageKey, token.value ?? "");
  } catch {
    // Storage is disabled: the token lasts until the next reload.
  }
}

function stored(): string | undefined {
  try {
    return (sessionStorage.getItem(storageKey) ?? localStorage.getItem(storageKey)) || undefined;
  } catch {
    return undefined;
  }
}
