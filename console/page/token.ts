/** The token that the command printed in its URL. */
import { type Signal, signal } from "@preact/signals";
import { forgetDismissed } from "./dismissed.ts";

/**
 * `localStorage` has a line for each login, the last one first. A tab's `sessionStorage` has only the
 * id of its login, because a logout cannot reach the storage of a tab that is not running.
 */
const storageKey = "plexo-token";
const loginsMax = 16;

interface Login {
  readonly text: string;
  readonly id: string;
}

export const token: Signal<string | undefined> = signal(undefined);

let logouts: BroadcastChannel | undefined;

/** Takes the token that the browser remembers, and ends this tab's access when another tab logs out. */
export function restoreToken(): void {
  addEventListener("storage", ({ key }) => key === storageKey && leaveIfLoggedOut());
  addEventListener("pageshow", ({ persisted }) => persisted && leaveIfLoggedOut());
  try {
    // Without storage, there is no storage event.
    logouts = new BroadcastChannel("plexo-logout");
    logouts.addEventListener("message", leaveIfLoggedOut);
    // A tab keeps its own token, and a new tab or a restarted browser takes the last one.
    const logins = storedLogins();
    const login = logins.find(({ id }) => id === sessionStorage.getItem(storageKey)) ?? logins[0];
    token.value = login?.text;
    if (login === undefined) sessionStorage.removeItem(storageKey);
    else sessionStorage.setItem(storageKey, login.id);
  } catch {
    // Storage is disabled.
  }
}

/** Moves a token from the URL to the browser's storage, so that a copied URL has none. An empty token logs out. */
export function takeToken(): boolean {
  const parameters = new URLSearchParams(location.hash.slice(1));
  const found = parameters.get("token");
  if (found === null) return false;
  parameters.delete("token");
  history.replaceState(null, "", `#${parameters.toString()}`);
  if (found === "") logOut();
  else setToken(headerTextOf(found));
  return true;
}

/** Replaces the characters that cannot stand in a header. No valid token has any. */
export function headerTextOf(text: string): string {
  return text.replaceAll(/[^!-~]/g, "?");
}

export function setToken(text: string): void {
  token.value = text;
  const earlier = storedLogins();
  const login = earlier.find((each) => each.text === text) ?? {
    text,
    id: Math.random().toString(36).slice(2),
  };
  const logins = [login, ...earlier.filter((each) => each !== login)].slice(0, loginsMax);
  try {
    localStorage.setItem(storageKey, logins.map((each) => `${each.text} ${each.id}`).join("\n"));
    sessionStorage.setItem(storageKey, login.id);
  } catch {
    // Storage is disabled: the token lasts until the next reload.
  }
}

function storedLogins(): readonly Login[] {
  try {
    return (localStorage.getItem(storageKey) ?? "").split("\n").flatMap((line) => {
      const [text = "", id = ""] = line.split(" ");
      return text === "" ? [] : [{ text, id }];
    });
  } catch {
    return [];
  }
}

function logOut(): void {
  try {
    localStorage.removeItem(storageKey);
    sessionStorage.removeItem(storageKey);
    forgetDismissed();
  } catch {
    // Storage is disabled.
  }
  logouts?.postMessage(null);
  leaveIfLoggedOut();
}

function leaveIfLoggedOut(): void {
  const own = token.peek();
  if (own === undefined || storedLogins().some(({ text }) => text === own)) return;
  token.value = undefined;
  // A page that has only begun to load has no data yet.
  if (document.querySelector(".app") === null) return;
  // Only a new document is sure to hold no data, but it may take long to arrive.
  document.body.replaceChildren();
  document.title = "plexo console";
  location.replace(location.pathname);
}
