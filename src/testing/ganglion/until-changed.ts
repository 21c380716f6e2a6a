/** Waits until a `State` or a `Network` meets a condition. */
import type { Subscription } from "../../core/subscription.ts";

interface Changing {
  on(event: "change", listener: () => unknown): Subscription;
}

/** Resolves when the condition holds. Checks it after each change. */
export async function untilChanged(changing: Changing, condition: () => boolean): Promise<void> {
  if (condition()) return;
  await new Promise<void>((resolve) => {
    const subscription = changing.on("change", () => {
      if (!condition()) return;
      subscription.unsubscribe();
      resolve();
    });
  });
}
