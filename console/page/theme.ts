/** Light or dark: the system's setting, until the user switches. */
import { computed, effect, type ReadonlySignal, signal } from "@preact/signals";

const storageKey = "plexo-theme";
/** One for each row that the overview can plot. */
const tintCount = 12;
const darkQuery = matchMedia("(prefers-color-scheme: dark)");
const system = signal(darkQuery.matches ? "dark" : "light");
const chosen = signal<string | null>(null);

export const theme: ReadonlySignal<string> = computed(() => chosen.value ?? system.value);

export function applyTheme(): void {
  darkQuery.addEventListener("change", () => (system.value = darkQuery.matches ? "dark" : "light"));
  try {
    chosen.value = localStorage.getItem(storageKey);
  } catch {
    // Storage is disabled.
  }
  effect(() => {
    document.documentElement.dataset.theme = theme.value;
  });
}

/** Switching to the system's theme follows the system again. */
export function switchTheme(): void {
  const next = theme.value === "dark" ? "light" : "dark";
  chosen.value = next === system.value ? null : next;
  try {
    if (chosen.value === null) localStorage.removeItem(storageKey);
    else localStorage.setItem(storageKey, next);
  } catch {
    // Storage is disabled: the choice lasts until the next reload.
  }
}

/** The name of the CSS variable for the line with this index. */
export function tintOf(index: number): string {
  return `--tint-${index % tintCount}`;
}

/** A canvas understands neither variables nor `light-dark()`. */
export function resolveColor(variable: string): string {
  const probe = document.body.appendChild(document.createElement("i"));
  probe.style.color = `var(${variable})`;
  const { color } = getComputedStyle(probe);
  probe.remove();
  return color;
}
