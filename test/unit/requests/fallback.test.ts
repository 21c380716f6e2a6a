/** A path that drops call frames, as a bridge of plexo 0.2 does. */
import { expect, test, vi } from "vitest";
import { CallRouter } from "../../../src/plexus/calls/call-router.ts";
import {
  Charge,
  openPlexuses,
  Pay,
  patient,
  range,
  sharedTransports,
} from "../../support/requests/network.ts";
import { useSimulatedHost } from "../../support/simulated/host.ts";

useSimulatedHost();

test.each(sharedTransports)(
  "%s: a subscriber gets each request once after a fallback to notes",
  async (transport) => {
    vi.spyOn(CallRouter.prototype, "receive").mockReturnValue(undefined);
    const [requester, responder, logger] = await openPlexuses(transport, 3);
    const logged = [];
    await logger.react(Charge, (id) => void logged.push(id)).ready;
    await responder.answer(Pay, (id) => id).ready;
    // A custom transport does not know its peers, and needs no time to connect.
    if (transport !== "custom") await requester.ready(Charge, { receivers: 2 });
    const replies = range(5).map((id) => requester.ask(Pay, id, patient));
    expect(await Promise.all(replies)).toEqual(range(5));
    await requester.ask(Pay, 5, patient);
    await expect.poll(() => logged).toContain(5);
    expect(logged.toSorted((one, other) => one - other)).toEqual(range(6));
  },
);
