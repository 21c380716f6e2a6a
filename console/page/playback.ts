/** Plays a recording by moving the shown moment. Nothing is sent anywhere. */
import { effect, type Signal, signal } from "@preact/signals";
import { status } from "./network.ts";
import { view } from "./view.ts";

export const speeds: readonly number[] = [1, 10, 100, 1000];
export const speed: Signal<number> = signal(1);
export const isPlaying: Signal<boolean> = signal(false);

/** Shorter than the delay after which the URL follows the view, which browsers limit. */
const stepMs = 80;

/** At the end, it starts again from the beginning. */
export function togglePlayback(): void {
  const { firstMs = 0, nowMs = 0 } = status.value ?? {};
  if (!isPlaying.value && (view.atMs.value ?? nowMs) >= nowMs) view.atMs.value = firstMs;
  isPlaying.value = !isPlaying.value;
}

export function runPlayback(): void {
  effect(() => {
    if (!isPlaying.value) return undefined;
    let lastMs = performance.now();
    const timer = setInterval(() => {
      const elapsedMs = performance.now() - lastMs;
      lastMs += elapsedMs;
      const nextMs = Math.round((view.atMs.value ?? Infinity) + elapsedMs * speed.value);
      isPlaying.value = nextMs < (status.value?.nowMs ?? 0);
      view.atMs.value = isPlaying.value ? nextMs : undefined;
    }, stepMs);
    return () => clearInterval(timer);
  });
}
