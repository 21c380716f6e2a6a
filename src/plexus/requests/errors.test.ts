/** A reply that cannot be delivered ends its request with an error, and not with a timeout. */
import { AnswerError, openGanglion } from "plexo";
import { expect, test } from "vitest";
import {
  freeAddresses,
  openPlexuses,
  Pay,
  patient,
  quietPlexus,
  Receipt,
} from "../../../test/support/requests/network.ts";
import { useSimulatedHost } from "../../../test/support/simulated/host.ts";

useSimulatedHost();

test("a ganglion that ignores the reply type carries no reply", async () => {
  const [address] = await freeAddresses(1);
  const store = quietPlexus([await openGanglion(`pair://${address}?bind`, { ignored: [Receipt] })]);
  const till = quietPlexus([await openGanglion(`pair://${address}`)]);
  await store.answer(Pay, () => "secret").ready;
  const reports = [];
  store.on("incident", ({ message }) => reports.push(message));
  await expect(till.ask(Pay, 1, patient)).rejects.toThrow("the responder's log has the reason");
  expect(reports).toContainEqual(expect.stringContaining("does not carry dev.shop.Receipt"));
});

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
