import { cpSync } from "node:fs";
import { Namespace, Neuron, Plexus } from "plexo";
import { jsonCodec } from "plexo/json";
import { fileStore } from "plexo/store";
import { expect, onTestFinished, test } from "vitest";
import { StoreFolder } from "./folder.ts";

const brewery = new Namespace("dev.brewery");
const SetPoint = new Neuron("SetPoint", brewery, jsonCodec<{ tank: string; celsius: number }>(), {
  keep: ({ tank }) => tank,
  durable: true,
});
const Mode = new Neuron("Mode", brewery, jsonCodec<string>(), { keep: true, durable: true });

// Never regenerate this store: users have such files.
test("a store of format version 1 opens, with its values and their times", async () => {
  const { directory } = new StoreFolder();
  cpSync("test/golden/store-1", directory, { recursive: true });
  const plexus = new Plexus({ store: fileStore(directory) });
  onTestFinished(() => plexus.close());
  const [setPoints, mode] = [plexus.state(SetPoint), plexus.state(Mode)];
  await Promise.all([setPoints.ready, mode.ready]);
  // Tank A was 12 at first, and tank B was withdrawn.
  expect(new Map([...setPoints.entries()].map(({ key, value }) => [key, value.celsius]))).toEqual(
    new Map([
      ["A", 4],
      ["Gärtank 🍺", 18],
      ["\ud800", -1],
    ]),
  );
  expect(mode.entry()?.value).toBe("lagering");
  expect(setPoints.entry("A")?.sentAt).toEqual(new Date("2026-12-26T08:39:58.452Z"));
});
