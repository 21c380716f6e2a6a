import { expect, onTestFinished, test, vi } from "vitest";
import { jsonCodec } from "../../../../src/codec/json.ts";
import { Namespace } from "../../../../src/core/namespace.ts";
import { Neuron } from "../../../../src/core/neuron.ts";
import { Question } from "../../../../src/core/question.ts";
import { ControlPlane } from "../../../../src/ganglion/multicast/control-plane.ts";
import { openGanglion } from "../../../../src/plexus/open-ganglion.ts";
import { freePort } from "../../../support/free-port.ts";
import { openPair, openPlexus } from "../../../support/joined.ts";

const neuron = (name) => new Neuron(name, new Namespace("dev.shop"), jsonCodec());
const Pay = new Question(neuron("Charge"), neuron("Receipt"));

test("a bridge forwards no copy of a request while messages have no id for pyplexo's sake", async () => {
  vi.spyOn(ControlPlane.prototype, "hasPyplexoPeers", "get").mockReturnValue(true);
  vi.spyOn(ControlPlane.prototype, "isCompact", "get").mockReturnValue(false);
  onTestFinished(() => void vi.restoreAllMocks());
  const url = `multicast://239.255.0.0/16:${await freePort()}?interface=127.0.0.1`;
  const [near, far] = await openPair();
  const requester = openPlexus({ ganglia: [near] });
  const bridge = openPlexus({ ganglia: [far, await openGanglion(url)] });
  const bystander = openPlexus({ ganglia: [await openGanglion(url)] });
  const incidents = [];
  bridge.on("incident", ({ cause }) => incidents.push(cause?.message));
  const seen = [];
  await bystander.react(Pay.asked, (value) => void seen.push(value)).ready;
  await bridge.adapt(Pay.asked);
  await requester.answer(Pay, (value) => value).ready;
  await requester.ready(Pay.asked);
  // The requester is its own responder, so the bridge gets an ordinary copy.
  expect(await requester.ask(Pay, "request")).toBe("request");
  await requester.transmit(Pay.asked, "message");
  await vi.waitFor(() => expect(seen).toContain("message"), { timeout: 20_000 });
  expect(seen).toEqual(["message"]);
  expect(incidents).toContainEqual(expect.stringContaining("subscribers get no copy"));
});

test.each([0, 1])(
  "a logger gets requests and replies while only %i subscribers have acknowledged their addresses",
  async (acknowledgedCount) => {
    const url = `multicast://239.255.0.0/16:${await freePort()}?interface=127.0.0.1`;
    const open = async () => openPlexus({ ganglia: [await openGanglion(url)] });
    const [requester, responder, logger] = await Promise.all([open(), open(), open()]);
    const logged = [];
    for (const type of [Pay.asked, Pay.answered]) {
      await logger.react(type, (value) => void logged.push(value)).ready;
    }
    await responder.answer(Pay, () => "reply").ready;
    await requester.ready(Pay.asked, { receivers: 2 });
    await responder.ready(Pay.answered);
    vi.spyOn(ControlPlane.prototype, "receiverCount").mockReturnValue(acknowledgedCount);
    onTestFinished(() => void vi.restoreAllMocks());
    expect(await requester.ask(Pay, "request")).toBe("reply");
    await vi.waitFor(() => expect(logged).toHaveLength(2), {
      timeout: 20_000,
    });
    expect(new Set(logged)).toEqual(new Set(["request", "reply"]));
  },
  30_000,
);
