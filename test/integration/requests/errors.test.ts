/** A reply that cannot be delivered ends its request with the reason, and not with a timeout. */
import { AnswerError, openGanglion } from "plexo";
import { expect, test } from "vitest";
import {
  discover,
  freeAddresses,
  openPlexuses,
  Pay,
  patient,
  probed,
  quietPlexus,
  Receipt,
  range,
} from "../../support/requests/network.ts";

test("a ganglion that ignores the reply type carries no reply", async () => {
  const [address] = await freeAddresses(1);
  const store = quietPlexus([await openGanglion(`pair://${address}?bind`, { ignored: [Receipt] })]);
  const till = quietPlexus([await openGanglion(`pair://${address}`)]);
  await store.answer(Pay, () => "secret").ready;
  await expect(till.ask(Pay, 1, patient)).rejects.toThrow(/does not carry dev.shop.Receipt/);
});

test("an error gets through behind more than 64 MiB of replies", async () => {
  const [store, till] = await openPlexuses("pair");
  const long = "x".repeat(2 ** 20);
  const handler = async (id) => {
    if (id === 89) throw new AnswerError("declined");
    return long;
  };
  store.answer(Pay, probed(handler));
  await discover(till);
  const outcomeOf = (id) =>
    till.ask(Pay, id, patient).then(
      () => "ok",
      ({ message }) => message,
    );
  expect(await Promise.all(range(90).map(outcomeOf))).toEqual([
    ...range(89).map(() => "ok"),
    "declined",
  ]);
}, 60_000);

test.each(["NOT_FOUND", -1, 1.5])(
  "an error whose own status is %s keeps its message",
  async (status) => {
    const [store, till] = await openPlexuses("pair");
    store.answer(Pay, () => {
      throw Object.assign(new AnswerError("declined"), { status });
    });
    await expect(till.ask(Pay, 1, patient)).rejects.toMatchObject({
      message: "declined",
      status: undefined,
    });
  },
);
