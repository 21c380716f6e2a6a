/** The drivers of a plexus and of `plexo/client`, which share most calls. */
import { openGanglion, Plexus, type State } from "plexo";
import { type Client, connect } from "plexo/client";
import type { Driver, DriverOptions } from "./driver.ts";
import { Cool, Heat, type Reading, Sample } from "./types.ts";

export async function startPlexus({ url, newStore, defer }: DriverOptions): Promise<Driver> {
  const plexus = new Plexus({
    name: "device",
    store: newStore(),
    ganglia: [await openGanglion(url)],
  });
  defer(() => plexus.close({ lingerMs: 0 }));
  return driverOf(plexus, () => plexus.flush());
}

export async function startClient({ url, token, sleeps, defer }: DriverOptions): Promise<Driver> {
  const client = connect(url, { name: "device", token, sleeps, retryMinMs: 10, retryMaxMs: 50 });
  defer(() => client.close({ lingerMs: 0 }).catch(() => {}));
  // A client has no flush, but its server handles commands in order.
  return driverOf(client, async () => {
    const subscription = client.react(Sample, () => {});
    await subscription.ready;
    subscription.unsubscribe();
  });
}

type Program = Pick<
  Client,
  "transmit" | "withdraw" | "react" | "state" | "ask" | "answer" | "on" | "close"
>;

function driverOf(program: Program, flush: Driver["flush"]): Driver {
  const reports: string[] = [];
  program.on("incident", ({ message }) => void reports.push(message));
  let state: State<Reading> | undefined;
  return {
    reports,
    flush,
    async transmit(type, ...readings) {
      for (const reading of readings) await program.transmit(type, reading);
    },
    withdraw: async (type, key) => void program.withdraw(type, key),
    react: (type, handler) =>
      program.react(type, handler, { queue: { limit: 1, policy: "block" } }).ready,
    async state() {
      state ??= program.state(Heat);
      await state.ready;
      return Object.fromEntries(
        Array.from(state.entries(), ({ key, value, isStale, stale }) => [
          key,
          { value, isStale, reason: stale?.reason },
        ]),
      );
    },
    ask: (reading, timeoutMs, question = Cool) => program.ask(question, reading, { timeoutMs }),
    answer: (handler) => program.answer(Cool, handler, { concurrency: 1 }).ready,
    close: () => program.close({ lingerMs: 60_000 }),
  };
}
