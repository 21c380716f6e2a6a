// @module-tag long
/** Requests through bridges, between nested plexuses, and with encrypted types. */
import { randomBytes } from "node:crypto";
import { Neuron, type Plexus, Question } from "plexo";
import { jsonCodec } from "plexo/json";
import { describe, expect, test } from "vitest";
import { encryptedCodec } from "../../../src/codec/encrypted.ts";
import { until } from "../../../src/testing/until.ts";
import { makeLatch } from "../../../src/util/waiting/latch.ts";
import {
  Bus,
  Charge,
  collect,
  createNetwork,
  discover,
  openBridge,
  openChain,
  Pay,
  patient,
  probed,
  quietPlexus,
  Receipt,
  range,
  shop,
  statsOf,
} from "../../../test/support/requests/network.ts";
import { expectRequestsToWork } from "../../../test/support/requests/scenarios.ts";
import { useSimulatedHost } from "../../../test/support/simulated/host.ts";

useSimulatedHost();

describe("through bridges", () => {
  describe.each([
    "pair + pub/sub",
    "pair + multicast + custom",
    "pub/sub + multicast",
    "custom + pair with CURVE",
    "multicast + pair + pub/sub",
    "pub/sub + custom + pair",
  ])("over %s", (chain) => {
    test("requests work", async () => {
      const { requester, responder } = await openChain(chain);
      await expectRequestsToWork(requester, responder);
    });
  });

  describe.each([
    ["pair + pub/sub", 0],
    ["multicast + pair", 0],
    ["pair + multicast", 0],
    ["pair + custom", 0],
    ["pair + pub/sub + pair", 0],
    ["pair + pub/sub + pair", 1],
    ["pub/sub + custom + pair", 1],
  ])("over %s, when bridge %i restarts", (chain, index) => {
    test("a running request gets its reply", async () => {
      const { requester, responder, bridges, startBridge } = await openChain(chain);
      const gate = makeLatch();
      const runs: unknown[] = [];
      const handler = async (request: unknown) => {
        runs.push(request);
        await gate.opened;
        return request;
      };
      responder.answer(Pay, probed(handler), { silenceMsMax: 30_000 });
      await discover(requester);
      const before = requester.ask(Pay, "before", patient);
      await until("the handler runs", () => statsOf(responder).running === 1);
      await bridges[index].close();
      // The reply is lost, and has to be sent again.
      gate.open();
      await until("the handler has ended", () => statsOf(responder).running === 0);
      const restartedMs = Date.now();
      await startBridge(index);
      await discover(requester);
      // Routes are renewed every 10 s anyway.
      expect(Date.now() - restartedMs).toBeLessThan(8_000);
      expect(await Promise.all([before, requester.ask(Pay, "after", patient)])).toEqual([
        "before",
        "after",
      ]);
      expect(runs).toEqual(["before", "after"]);
    });
  });

  test("a logger on each side, and in the bridge, gets each request and reply once", async () => {
    const [near, far] = [await createNetwork("pub/sub", 3), await createNetwork("custom", 3)];
    const [requester, responder] = [quietPlexus([await near(0)]), quietPlexus([await far(0)])];
    const bridge = await openBridge([await near(1), await far(1)]);
    const logs = [quietPlexus([await near(2)]), bridge, quietPlexus([await far(2)])].map((each) => {
      const log: unknown[] = [];
      for (const neuron of [Charge, Receipt]) each.react(neuron, (value) => void log.push(value));
      return log;
    });
    responder.answer(Pay, (request) => (request === "probe" ? "probed" : 10 + request));
    await expect
      .poll(async () => {
        await discover(requester);
        return logs.every((log) => log.includes("probe") && log.includes("probed"));
      })
      .toBe(true);
    for (const id of range(10)) await requester.ask(Pay, id, patient);
    const logged = () => logs.map((log) => log.filter(Number.isInteger).sort((a, b) => a - b));
    await expect.poll(logged).toEqual(logs.map(() => range(20)));
    await discover(requester);
    expect(logged()).toEqual(logs.map(() => range(20)));
  });
});

describe("nested plexuses", () => {
  const nest = (outer: Plexus): Plexus => {
    const inner = quietPlexus([]);
    outer.infuse(inner);
    return inner;
  };

  test.each(["inner to outer", "outer to inner", "siblings"])("work from %s", async (way) => {
    const outer = quietPlexus([]);
    const requester = way === "outer to inner" ? outer : nest(outer);
    await expectRequestsToWork(requester, way === "inner to outer" ? outer : nest(outer));
  });

  test.each(["pair", "multicast"])("work across %s", async (transport) => {
    const { requester, responder } = await openChain(transport);
    await expectRequestsToWork(nest(requester), nest(nest(responder)));
  });

  test("an inner handler finishes when the outer plexus closes", async () => {
    const { requester, responder } = await openChain("pair");
    const [inner, gate] = [nest(responder), makeLatch()];
    inner.answer(
      Pay,
      probed(() => gate.opened.then(() => "done")),
    );
    await discover(requester);
    const reply = requester.ask(Pay, null, patient);
    await until("the handler runs", () => statsOf(inner).running === 1);
    const closing = responder.close({ lingerMs: 30_000 });
    setTimeout(gate.open, 30);
    expect(await reply).toBe("done");
    await closing;
  });
});

describe("encrypted types", () => {
  const questionWith = (key: Uint8Array): Question => {
    const codec = encryptedCodec(jsonCodec(), [{ id: 1, key }]);
    const [request, reply] = [new Neuron("Pin", shop, codec), new Neuron("Balance", shop, codec)];
    return new Question(request, reply, { failure: codec });
  };

  test("pass a bridge without the key, and nothing travels in clear text", async () => {
    const Balance = questionWith(randomBytes(32));
    const [bus, pair] = [new Bus(), await createNetwork("pair")];
    const [requester, responder] = [quietPlexus([await pair(0)]), quietPlexus([await bus.open()])];
    await openBridge([await pair(1), await bus.open()]);
    const handler = async function* (request: string) {
      yield `${request} reply`;
      throw Balance.error("secret message", { data: "secret data" });
    };
    responder.answer(Balance, probed(handler));
    await discover(requester, 1, Balance);
    expect(await collect(requester.askAll(Balance, "secret", patient))).toMatchObject([
      { value: "secret reply" },
      { error: { data: "secret data" } },
    ]);
    const traffic = Buffer.concat(bus.log).toString("latin1");
    expect([traffic.includes("dev.shop.Pin"), traffic.includes("secret")]).toEqual([true, false]);
  });

  test("a request with the wrong key fails, and starts no handler", async () => {
    const { requester, responder } = await openChain("pair");
    let runCount = 0;
    await responder.answer(questionWith(randomBytes(32)), () => runCount++).ready;
    const reply = requester.ask(questionWith(randomBytes(32)), null, patient);
    await expect(reply).rejects.toMatchObject({ name: "AnswerError", status: 400 });
    expect(runCount).toBe(0);
  });
});
