/** The notices that the user has dismissed. They stay so after a reload, until they say something else. */
import { signal } from "@preact/signals";

type Kind = "file" | "clock" | "lost" | "thinning" | "recorder" | `demo-${string}`;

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

function storageKeyOf(kind: Kind): string {
  return `plexo-dismissed-${kind}`;
}
