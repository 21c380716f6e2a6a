/** Acts on a source in tests, and returns its outputs as text. */
import { expect } from "vitest";
import { writeSpmr } from "../../../src/protocol/epgm/packet-writer.ts";
import type { EpgmSource } from "../../../src/protocol/epgm/source.ts";
import { linesOf, otherAddress, ownTsi, port } from "./ends.ts";

export function message(...parts: readonly string[]): Uint8Array[] {
  return parts.map((part) => Buffer.from(part));
}

/**
 * Wakes a source at each of its deadlines until `untilMs`.
 * @returns Its outputs as text, with the time.
 */
export function run(source: EpgmSource, untilMs: number, fromMs = 0): string[] {
  const lines = linesOf(source.drain()).map((line) => `${fromMs} ${line}`);
  for (;;) {
    const nowMs = source.deadlineMs;
    if (nowMs === undefined || nowMs > untilMs) return lines;
    source.wake(nowMs);
    expect(source.deadlineMs ?? Number.POSITIVE_INFINITY).toBeGreaterThan(nowMs);
    for (const line of linesOf(source.drain())) lines.push(`${Math.round(nowMs)} ${line}`);
  }
}

export function sendEach(source: EpgmSource, count: number, nowMs = 0): void {
  for (let index = 0; index < count; index += 1) {
    source.send(message(`m${index}`));
    source.flush(nowMs);
  }
}

export function receive(source: EpgmSource, bytes: Uint8Array, nowMs: number): string[] {
  source.receive({ bytes, from: otherAddress }, nowMs);
  return linesOf(source.drain());
}

export function spmr(tsi = ownTsi): Uint8Array {
  return writeSpmr({ kind: "spmr", tsi, port });
}
