/** Two adapters whose link to each other the test controls. */
import { expect, test } from "vitest";
import { sleep, useSimulatedHost } from "../../../test/support/simulated/host.ts";
import { Reading } from "../../devices/discovery/types.ts";
import { Standby } from "./standby.ts";

useSimulatedHost();

function startPair({ staleAfterMs } = {}) {
  const log = [];
  const ends = ["a", "b"].map((id, index) => {
    const end = { delayMs: 0, isDead: false, observer: undefined, incidents: [] };
    const pass = (act) => end.isDead || setTimeout(() => act(ends[1 - index]), end.delayMs);
    const sender = {
      id,
      isPassive: () => false,
      transmit: (_, value) => {
        log.push(`${id} sends ${value.value}`);
        pass((other) => other.observer?.(value, id));
      },
      keepStored: (_, { value }, { isStale }) => void log.push(`${id} keeps ${value} ${isStale}`),
      markStale: () => true,
      observe: (_, observer) => {
        end.observer = observer;
        return { unsubscribe: () => {} };
      },
    };
    const reads = [`${Reading.name} ha`];
    end.standby = new Standby({
      id,
      sender,
      duties: { reads, commands: [], staleAfterMs: index === 0 ? staleAfterMs : undefined },
      neurons: [Reading],
      publishes: () => true,
      publish: (payload) => pass((other) => other.standby.peers.receive(payload)),
      report: ({ kind }) => end.incidents.push(kind),
    });
    end.read = (value) => end.standby.sender.transmit(Reading, { entity: "tank", value });
    end.standby.peers.join();
    return end;
  });
  return { log, a: ends[0], b: ends[1] };
}

test.each([false, true])("the other takes over from a dead leader; stale: %s", async (isStale) => {
  const { log, a, b } = startPair();
  await sleep(10);
  for (const each of [b, a]) each.read(1);
  await sleep(2_000);
  a.isDead = true;
  if (isStale) b.standby.sender.markStale(Reading, "tank");
  await sleep(5_000);
  b.read(2);
  expect(log).toEqual(["a sends 1", `b keeps 1 ${isStale}`, "b sends 2"]);
});

test("a leader with a slow link steps down after one doubled reading", async () => {
  const { log, a, b } = startPair();
  await sleep(10);
  a.delayMs = 700;
  for (const value of [1, 2, 3]) {
    for (const each of [a, b]) each.read(value);
    await sleep(2_000);
  }
  expect(log).toEqual(["a sends 1", "b sends 1", "b sends 2", "b sends 3"]);
});

test("an adapter reports a peer that defeats its silence limit, and ignores other payloads", async () => {
  const { a, b } = startPair({ staleAfterMs: 1_000 });
  for (const text of ["", "null", '{"id":"c","sender":"c","sinceMs":0,"holdMs":0}'])
    a.standby.peers.receive(Buffer.from(text));
  expect(a.standby.peers.isAlone).toBe(true);
  await sleep(10);
  expect([a.incidents, b.incidents]).toEqual([["option-ignored"], []]);
});
