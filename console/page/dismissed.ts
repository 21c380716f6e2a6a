/** The notices that the user has dismissed. They stay so after a reload, until they say something else. */
import { signal } from "@preact/signals";

type Kind = "file" | "clock" | "lost" | "thinning" | "recorder" | `demo-${string}`;

const storagePrefix = "plexo-dismissed-";
const inPage = signal<Partial<Record<Kind, string>>>({});

/** @param state Identifies what the notice says now. */
export function isDismissed(kind: Kind, state: string): boolean {
  try {
    return (inPage.value[kind] ?? localStorage.getItem(storageKeyOf(kind))) === state;
  } catch {
    return false;
  }
}

export function dismiss(kind: Kind, state: string): void {
  inPage.value = { ...inPage.value, [kind]: state };
  try {
    localStorage.setItem(storageKeyOf(kind), state);
  } catch {
    // Without storage, it lasts until the next reload.
  }
}

/** The stored states name files, so a logout removes them. Throws if storage is disabled. */
export function forgetDismissed(): void {
  for (const key of Object.keys(localStorage))
    if (key.startsWith(storagePrefix)) localStorage.removeItem(key);
}

function storageKeyOf(kind: Kind): string {
  return `${storagePrefix}${kind}`;
}
