/** A request type with keys, and what the tests of all transports expect of it. */
import { Neuron, type Plexus, Question } from "plexo";
import { jsonCodec } from "plexo/json";
import { expect } from "vitest";
import { collect, patient, Receipt, shop } from "./network.ts";

export const Open: Question<{ till: string | number }> = new Question(
  new Neuron("Open", shop, jsonCodec<{ till: string | number }>()),
  Receipt,
  { key: "till" },
);

/** Each responder handles its index as a key, and replies with it. */
export async function answerByIndex(responders: readonly Plexus[]): Promise<void> {
  await Promise.all(
    responders.map((each, index) => each.answer(Open, () => index, { keys: [`${index}`] }).ready),
  );
}

export async function expectKeysToWork(
  requester: Plexus,
  responders: readonly Plexus[],
): Promise<void> {
  await answerByIndex(responders);
  const tills = [1, 1, 0, 1, 0, 0];
  expect(await Promise.all(tills.map((till) => requester.ask(Open, { till }, patient)))).toEqual(
    tills,
  );
  expect(await collect(requester.askAll(Open, { till: 1 }, patient))).toMatchObject([{ value: 1 }]);
  await expect(requester.ask(Open, { till: "Z" }, patient)).rejects.toMatchObject({
    reason: "nobody",
    details: { key: "Z", cause: "never-seen" },
  });
  expect(responders.map(handedBackCountOf)).toEqual([0, 0]);
}

export function handedBackCountOf(responder: Plexus): number | undefined {
  return responder.stats().requests?.[Open.asked.name]?.handled["handed-back"];
}
