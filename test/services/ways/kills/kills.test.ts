/** Kills the process that has just confirmed a change, and checks the far end. */
import { beforeAll, test, vi } from "vitest";
import { setUpPython } from "../python-driver.ts";
import { a } from "../types.ts";
import { type Attempt, confirmations, type Link, type Result } from "./confirmations.ts";
import { type Network, Site } from "./site.ts";

/** A confirmation that does not wait for the link comes within this time. One that waits may take any time. */
const stallMs = 400;
/** Together, they exceed the buffers of a loopback connection. */
const backlog = Array.from({ length: 24 }, (_, value) => ({ tank: "x".repeat(250_000), value }));

// Each cell starts several processes, and more at once would starve the other test files.
vi.setConfig({ maxConcurrency: 2 });
beforeAll(setUpPython);

for (const { name, results, prepare } of confirmations) {
  for (const [cell, expected] of Object.entries(results)) {
    const [network, link] = cell.split(" ") as [Network, Link];
    test.concurrent(`${name}: ${network}, ${link} (${expected})`, async (context) => {
      const site = new Site(network, context);
      await site.open();
      const { result, detail } = await killAfter(await prepare(site), site, link);
      context.expect(result, detail).toBe(expected);
    });
  }
}

async function killAfter(
  attempt: Attempt,
  site: Site,
  link: Link,
): Promise<{ result: Result; detail?: string }> {
  if (link === "down") await site.disconnect();
  else site.stall();
  if (link === "full") for (const reading of backlog) await attempt.queue(reading);

  const recovers = link === "slow" || link === "full";
  let hasRecovered = false;
  function recover(): void {
    hasRecovered = true;
    site.resume();
  }
  const timer = recovers ? setTimeout(recover, stallMs) : undefined;
  let warnings: readonly string[];
  try {
    warnings = (await attempt.confirm(recovers ? 60_000 : stallMs)) ?? [];
  } catch (error) {
    return { result: "error", detail: String(error) };
  } finally {
    clearTimeout(timer);
    await site.kill();
  }

  const { checkStore, hasChange = () => site.samples.some(({ tank }) => tank === a.tank) } =
    attempt;
  if (checkStore !== undefined) await checkStore();
  else if (hasRecovered) await site.expect.poll(hasChange).toBe(true);
  else if (!hasChange())
    return { result: warnings.length > 0 ? "warning" : "lost", detail: warnings.join("; ") };
  return { result: "holds" };
}
