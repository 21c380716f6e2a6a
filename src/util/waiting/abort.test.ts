import process from "node:process";
import { expect, test, vi } from "vitest";
import { usedBytes as collectGarbage } from "../../../test/support/memory.ts";
import { textNeuron } from "../../../test/support/neurons.ts";
import { microtasks } from "../../../test/support/notebook.ts";
import { InprocGanglion } from "../../ganglion/inproc.ts";
import { turn } from "../../testing/until.ts";
import { onAbort, unlessAborted } from "./abort.ts";

test("many waits for one signal share one listener, which is removed with the last of them", () => {
  const { signal } = new AbortController();
  const added = vi.spyOn(signal, "addEventListener");
  const removed = vi.spyOn(signal, "removeEventListener");
  const undo = Array.from({ length: 20 }, () => onAbort(signal, () => {}));
  expect(added).toHaveBeenCalledTimes(1);
  for (const each of undo.slice(1)) each();
  expect(removed).not.toHaveBeenCalled();
  undo[0]?.();
  undo[0]?.();
  expect(removed).toHaveBeenCalledTimes(1);
  onAbort(signal, () => {});
  expect(added).toHaveBeenCalledTimes(2);
});

test("when the signal is aborted, every remaining wait is called once, in order", () => {
  const controller = new AbortController();
  const acted: string[] = [];
  onAbort(controller.signal, () => {
    acted.push("first");
    undoThird();
  });
  onAbort(controller.signal, () => acted.push("second"));
  const undoThird = onAbort(controller.signal, () => acted.push("third"));
  controller.abort();
  controller.signal.dispatchEvent(new Event("abort"));
  expect(acted).toEqual(["first", "second"]);
});

test("waits are called even if they were added by another listener of the signal", () => {
  const controller = new AbortController();
  const acted: string[] = [];
  controller.signal.addEventListener("abort", () => acted.push("another"));
  onAbort(controller.signal, () => acted.push("ours"));
  controller.abort();
  expect(acted).toEqual(["another", "ours"]);
});

test("a signal that is aborted already ends a wait, but not one that is over", async () => {
  const signal = AbortSignal.abort("closing time");
  await expect(unlessAborted(new Promise(() => {}), signal)).rejects.toBe("closing time");
  await expect(unlessAborted(Promise.resolve("ale"), signal)).resolves.toBe("ale");
});

test("a timeout within AbortSignal.any ends a wait, even if nobody else keeps it", async () => {
  const signal = AbortSignal.any([new AbortController().signal, AbortSignal.timeout(300)]);
  const aborted = new Promise<void>((resolve) => onAbort(signal, resolve));
  await turn();
  await collectGarbage();
  await aborted;
  expect(signal.reason).toMatchObject({ name: "TimeoutError" });
});

test("no number of reactants and waits causes a warning about too many listeners", async () => {
  const controller = new AbortController();
  const { signal } = controller;
  const warnings: Error[] = [];
  const listener = (warning: Error): void => void warnings.push(warning);
  process.on("warning", listener);
  const ganglion = new InprocGanglion();
  const text = textNeuron();
  const waits: Promise<void>[] = [];
  for (let index = 0; index < 20; index++) {
    ganglion.react(text, () => new Promise(() => {}), { signal, queue: { limit: 20 } });
    waits.push(ganglion.ready(text, { receivers: 100, signal }));
  }
  for (let index = 0; index < 40; index++) waits.push(ganglion.transmit(text, "ale", { signal }));
  await microtasks();
  process.off("warning", listener);
  expect(warnings).toEqual([]);
  controller.abort();
  await Promise.allSettled(waits);
  await ganglion.close({ lingerMs: 0 });
});
