import { expect, test } from "vitest";
import { microtasks } from "../../../test/support/notebook.ts";
import { SendWindow } from "./send-window.ts";

interface Probe {
  readonly answer: () => void;
  readonly break: () => void;
}

function makeWindow(bytesMax: number): {
  readonly window: SendWindow;
  readonly probes: Probe[];
  readonly confirmations: number[];
} {
  const probes: Probe[] = [];
  const confirmations: number[] = [];
  const window: SendWindow = new SendWindow(
    bytesMax,
    () =>
      new Promise((resolve, reject) => {
        probes.push({ answer: resolve, break: () => reject(new Error("gone")) });
      }),
    () => confirmations.push(window.unconfirmedCount),
  );
  return { window, probes, confirmations };
}

test("there is room until the maximum number of bytes is under way, and again when they are confirmed", async () => {
  const { window, probes, confirmations } = makeWindow(100);
  for (const _ of [1, 2, 3, 4]) {
    expect(window.hasRoom).toBe(true);
    window.add(25);
  }
  expect(window.hasRoom).toBe(false);
  expect(probes).toHaveLength(4);
  probes[1]?.answer();
  await microtasks();
  expect(window.hasRoom).toBe(true);
  expect(confirmations).toEqual([2]);
});

test("a few bytes are confirmed only on request, and there is only one request at a time", async () => {
  const { window, probes } = makeWindow(1_000);
  window.requestConfirmation();
  window.add(1);
  expect(probes).toHaveLength(0);
  window.requestConfirmation();
  window.requestConfirmation();
  expect(probes).toHaveLength(1);
  probes[0]?.answer();
  await microtasks();
  expect(window.unconfirmedCount).toBe(0);
});

test("messages under way when the connection breaks are counted once", async () => {
  const { window, probes, confirmations } = makeWindow(100);
  for (const _ of [1, 2, 3]) window.add(50);
  expect(window.reset()).toBe(3);
  expect(window.reset()).toBe(0);
  expect(window.hasRoom).toBe(true);
  for (const probe of probes) probe.break();
  await microtasks();
  expect(confirmations).toEqual([]);
});
