/** A program starts with an older copy of another's store, while a subscriber is disconnected. */
import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { Relay } from "../../support/relay.ts";
import { startServer } from "./server.ts";
import { startProgram, Target } from "./settings-site.ts";

const transport = { retryMaxMs: 100 };
const lingering = { lingerMs: 30_000 };

/** A program whose connection the test can take down and restore. */
async function startBehindRelay(nats, store = "") {
  const relay = await Relay.open();
  onTestFinished(() => relay.close());
  const [host, port] = nats.address.split(":");
  const reconnect = () => {
    relay.target = { host, port: Number(port) };
  };
  const disconnect = () => {
    relay.target = undefined;
    relay.cut();
  };
  reconnect();
  const url = `nats://127.0.0.1:${relay.address.port}`;
  const { plexus } = await startProgram(url, { transport, store });
  return { plexus, reconnect, disconnect };
}

/** The panel has seen 51 from the original. After an outage of both, it hears only the copy, with 45. */
async function meetCopyAfterOutage() {
  const folder = mkdtempSync(join(tmpdir(), "plexo-copied-store-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const [store, copiedStore] = [join(folder, "original"), join(folder, "copy")];
  const nats = await startServer();
  const first = await startBehindRelay(nats, store);
  await first.plexus.transmit(Target, { tank: "A", degrees: 45 });
  await first.plexus.close(lingering);
  cpSync(store, copiedStore, { recursive: true });
  const original = await startBehindRelay(nats, store);
  await original.plexus.transmit(Target, { tank: "A", degrees: 51 });

  const panel = await startBehindRelay(nats);
  const state = panel.plexus.state(Target);
  await state.ready;
  const shown = () =>
    `${state.entry("A")?.value.degrees} ${state.entry("A")?.isStale ? "stale" : "fresh"}`;
  await expect.poll(shown).toBe("51 fresh");
  for (const program of [panel, original]) program.disconnect();
  await expect.poll(shown).toBe("51 stale");
  const history = new Set();
  state.on("change", () => history.add(shown()));

  const copy = await startBehindRelay(nats, copiedStore);
  await copy.plexus.transmit(Target, { tank: "B", degrees: 7 });
  panel.reconnect();
  await expect.poll(() => state.entry("B")?.isStale).toBe(false);
  return { original, shown, history };
}

test("a subscriber that reconnects before the original does not take the copy's older value", async () => {
  const { original, shown, history } = await meetCopyAfterOutage();
  // The copy sends two heartbeats meanwhile.
  await new Promise((resolve) => setTimeout(resolve, 2_200));
  original.reconnect();
  await expect.poll(shown).toBe("51 fresh");
  expect(history).not.toContain("45 fresh");
});

test("if the original does not return, the copy counts as a restored backup", async () => {
  const { shown } = await meetCopyAfterOutage();
  await expect.poll(shown, { timeout: 20_000 }).toBe("45 fresh");
});
