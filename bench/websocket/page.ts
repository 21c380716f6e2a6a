/** What runs in Chromium: one client, which demands readings and times them. */
import type { WebSocket as Socket } from "ws";
import { clients } from "./clients.ts";
import type { RivalName } from "./rivals.ts";

declare const WebSocket: typeof Socket;

let receive: (count: number) => void = () => {};
let demand: (count: number) => void = () => {};

export async function connect(name: RivalName, url: string): Promise<void> {
  demand = await clients(WebSocket)[name](url, ({ count }) => receive(count));
}

/**
 * Keeps `burstsOpen` bursts of readings on their way for `durationMs`, and checks their order.
 * @returns Readings per second.
 */
export function measure(burst: number, burstsOpen: number, durationMs: number): Promise<number> {
  return new Promise((resolve, reject) => {
    const startMs = performance.now();
    let [received, open] = [0, burstsOpen];
    receive = (count) => {
      if (count !== received++ % burst) reject(new Error("a reading is missing or out of order"));
      if (count < burst - 1) return;
      const elapsedMs = performance.now() - startMs;
      if (elapsedMs < durationMs) demand(burst);
      else if (--open === 0) resolve((1_000 * received) / elapsedMs);
    };
    for (let index = 0; index < burstsOpen; index++) demand(burst);
  });
}
