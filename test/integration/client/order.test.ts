/** What a client's states hold when later messages, requests and replies arrive. */
import { expect, test } from "vitest";
import { countTo } from "../websocket/site.ts";
import { SetTarget, serve, Temperature, Tick, visit } from "./site.ts";

const numbers = countTo(6);

async function watchTank(site: Awaited<ReturnType<typeof serve>>) {
  const { client } = await visit(site);
  const state = client.state(Temperature, { keys: ["A"] });
  await state.ready;
  const changes: unknown[] = [];
  state.on("change", ({ value }) => void changes.push(value?.celsius));
  return { client, state, changes, read: () => state.entry("A")?.value.celsius };
}

test.each([1, 1_000])(
  "a message follows earlier state changes, and only its subscribers get more of them (%i for each message)",
  async (changeCount) => {
    const site = await serve();
    const { plexus } = site;
    await plexus.transmit(Temperature, { tank: "A", celsius: -1 });
    const [subscriber, viewer] = [await watchTank(site), await watchTank(site)];
    const seen: unknown[] = [];
    await subscriber.client.react(Tick, () => void seen.push(subscriber.read())).ready;
    // Without a microtask between them, like the messages of one network packet.
    for (const celsius of numbers) {
      void plexus.transmit(Temperature, { tank: "A", celsius });
      for (const _ of countTo(changeCount))
        void plexus.transmit(Temperature, { tank: "B", celsius });
      void plexus.transmit(Tick, celsius);
    }
    await expect.poll(() => seen).toHaveLength(numbers.length);
    expect(seen).toEqual(numbers);
    void plexus.transmit(Temperature, { tank: "A", celsius: 98 });
    void plexus.transmit(Tick, 98);
    void plexus.transmit(Temperature, { tank: "A", celsius: 99 });
    await expect.poll(() => [subscriber.read(), viewer.read()]).toEqual([99, 99]);
    expect(subscriber.changes).toEqual([...numbers, 98, 99]);
    expect(viewer.changes).toEqual([numbers.at(-1), 99]);
    expect([...subscriber.state.keys()]).toEqual(["A"]);
  },
);

test("replies and requests follow earlier state changes", async () => {
  const site = await serve();
  const { plexus } = site;
  const { client, read } = await watchTank(site);
  const responder = plexus.answer(SetTarget, (reading) => {
    void plexus.transmit(Temperature, reading);
    return "set";
  });
  await responder.ready;
  for (const celsius of numbers) {
    await client.ask(SetTarget, { tank: "A", celsius });
    expect(read()).toBe(celsius);
  }
  responder.unsubscribe();
  await client.answer(SetTarget, () => `${read()}`).ready;
  for (const celsius of numbers) {
    void plexus.transmit(Temperature, { tank: "A", celsius });
    expect(await plexus.ask(SetTarget, { tank: "A", celsius })).toBe(`${celsius}`);
  }
});
