import { expect, onTestFinished, test } from "vitest";
import { usedBytes as collectGarbage } from "../../../test/support/memory.ts";
import { jsonCodec } from "../../codec/json.ts";
import type { Incident } from "../../core/incident.ts";
import { Neuron } from "../../core/neuron.ts";
import { TestNetwork } from "../../testing/index.ts";

const Policy = new Neuron("Policy", "com.parcels", jsonCodec<{ site: string; hours: number }>(), {
  keep: "site",
});
const oslo = { site: "oslo", hours: 24 };

/** The backend already follows the office's policy. */
async function start() {
  const network = new TestNetwork();
  const [office, backend] = [await network.join(), await network.join()];
  onTestFinished(async () => void (await Promise.all([office.close(), backend.close()])));
  await office.transmit(Policy, oslo);
  const policies = backend.state(Policy);
  await policies.ready;
  return { office, backend, policies };
}

test("fresh returns a value only while it is fresh", async () => {
  const { office, policies } = await start();
  expect([policies.fresh("oslo"), policies.fresh("rome")]).toEqual([oslo, undefined]);
  expect(() => policies.fresh()).toThrow("fresh needs a key");
  const changed = new Promise((resolve) => policies.on("change", resolve));
  office.markStale(Policy, "oslo");
  await changed;
  expect([policies.fresh("oslo"), policies.entry("oslo")?.value]).toEqual([undefined, oslo]);
});

test("a new state has the values that its plexus holds, by its own time limit", async () => {
  const { backend, policies } = await start();
  const second = backend.state(Policy);
  expect([second.fresh("oslo"), second.size]).toEqual([oslo, 1]);
  expect(second.all("oslo")).toEqual(policies.all("oslo"));
  const brief = backend.state(Policy, { staleAfterMs: 1 });
  await expect.poll(() => brief.entry("oslo")?.stale?.reason).toBe("expired");
  const late = backend.state(Policy, { staleAfterMs: 1 });
  expect(late.entry("oslo")?.stale?.reason).toBe("expired");

  await late.ready;
  for (const state of [policies, second, brief, late]) state.close();
  expect(backend.state(Policy).size).toBe(0);
});

test("the listeners of a new state get each value once, and a subscriber at once", async () => {
  const { backend } = await start();
  const seen: string[] = [];
  const listened = backend.state(Policy);
  listened.on("change", ({ key }) => seen.push(key));
  seen.push(...listened.keys());
  const sizes: number[] = [];
  backend.state(Policy).subscribe(({ entries }) => sizes.push(entries.length));
  expect([seen, sizes]).toEqual([[], [1]]);
  // React reads a store before it subscribes, and the values must not vanish in between.
  const shown = backend.state(Policy);
  const first = shown.getSnapshot();
  shown.subscribe(() => {});
  expect(shown.getSnapshot()).toBe(first);
  await listened.ready;
  expect([seen, first.entry("oslo")?.value]).toEqual([["oslo"], oslo]);
});

test("a reader that listens and then lists gets each key of its own plexus once", async () => {
  const { office } = await start();
  const seen: string[] = [];
  const policies = office.state(Policy);
  policies.on("change", ({ key }) => seen.push(key));
  seen.push(...policies.keys());
  // A program that sets a default must see that there is a value.
  const reads = [policies.size, policies.fresh("oslo"), policies.getSnapshot().fresh("oslo")];
  expect(reads).toEqual([1, oslo, oslo]);
  await policies.ready;
  expect([seen, [...policies.keys()]]).toEqual([["oslo"], ["oslo"]]);
});

test("a new state is not ready while it lists no keys", async () => {
  const { backend } = await start();
  const policies = backend.state(Policy);
  const listed = policies.ready.then(() => [...policies.keys()]);
  policies.on("change", () => {});
  expect([policies.source.readiness, [...policies.keys()]]).toEqual([undefined, []]);
  expect(await listed).toEqual(["oslo"]);
  expect(policies.getSnapshot().isReady).toBe(true);
});

test("a new state keeps listing the keys that it has listed", async () => {
  const { backend } = await start();
  const policies = backend.state(Policy);
  const before = [...policies.keys()];
  policies.on("change", () => {});
  expect([before, [...policies.keys()]]).toEqual([["oslo"], ["oslo"]]);
});

test("a state that a listener creates reports each value once, and only to its listeners", async () => {
  const { office, backend, policies } = await start();
  const [seen, seenByFirst]: [string[], string[]] = [[], []];
  const created = new Promise<typeof policies>((resolve) => {
    policies.on("change", ({ key }) => {
      if (seenByFirst.push(key) > 1) return;
      const inner = backend.state(Policy);
      inner.on("change", (change) => seen.push(change.key));
      resolve(inner);
    });
  });
  await Promise.all(["rome", "bern"].map((site) => office.transmit(Policy, { site, hours: 1 })));
  const inner = await created;
  await inner.ready;
  const all = ["bern", "oslo", "rome"];
  expect([seen.sort(), [...inner.keys()].sort(), seenByFirst]).toEqual([
    all,
    all,
    ["rome", "bern"],
  ]);
});

test("a program that awaits `ready` keeps its process alive until then", async () => {
  const { office } = await start();
  const countTimers = () =>
    process.getActiveResourcesInfo().filter((kind) => kind === "Timeout").length;
  const policies = office.state(Policy);
  const before = countTimers();
  const { ready } = policies;
  expect(countTimers()).toBe(before + 1);
  await ready;
  expect(countTimers()).toBeLessThanOrEqual(before);
});

test("only leaked states cause an incident", async () => {
  const { backend } = await start();
  const incidents: Incident[] = [];
  backend.on("incident", (incident) => void incidents.push(incident));
  const create = () => Array.from({ length: 120 }, () => backend.state(Policy));
  const useInnocently = (): unknown[] => {
    for (const state of create()) state.close();
    for (const state of create()) state.on("change", () => {});
    // A server holds only the source.
    return [...create(), ...create().map(({ source }) => source)];
  };
  const held = useInnocently();
  await collectGarbage();
  expect(incidents).toEqual([]);
  for (const _ of [1, 2]) create();
  await collectGarbage();
  await expect.poll(() => incidents).toMatchObject([{ kind: "never-expires", topic: Policy.name }]);
  expect(held).toHaveLength(240);
});
