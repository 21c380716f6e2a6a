/** On a broker, a monitor gets a new sender's description without disturbing the other programs. */
import { Neuron, openGanglion } from "plexo";
import { avroCodec } from "plexo/avro";
import { afterAll, beforeAll, describe, expect, inject, test, vi } from "vitest";
import { home, observeAt } from "../../support/monitor/observed.ts";
import { Mosquitto } from "../../support/mosquitto.ts";
import { NatsServer } from "../../support/nats-server.ts";
import { setUpMosquitto } from "../../support/set-up/mosquitto.ts";
import { quietPlexus } from "../../support/wired.ts";

/** Each has another schema, which the monitor has to look for. */
function typeOf(index: number): Neuron<{ level: number }> {
  const fields = [{ name: "level", type: "int" }];
  const codec = avroCodec<{ level: number }>({ type: "record", name: `Level${index}`, fields });
  return new Neuron(`Level${index}`, home, codec);
}

describe.each(["nats", "mqtt"])("on %s", (kind) => {
  let server: NatsServer | Mosquitto;
  let url: string;
  beforeAll(async () => {
    server = await (kind === "nats"
      ? NatsServer.start(inject("natsServer"))
      : Mosquitto.start(await setUpMosquitto()));
    url = `${kind}://127.0.0.1:${server.port}`;
  });
  afterAll(() => server[Symbol.asyncDispose]());

  const start = async (name: string) => quietPlexus({ name, ganglia: [await openGanglion(url)] });

  test("a program receives nothing when others start", async () => {
    const { all, programs } = await observeAt(url, { skipsCounters: true });
    const first = await start("first");
    // It has sent no message.
    await expect.poll(programs).toContain("first joined");
    let earlyCount = 0;
    first.internals.control.obtain().router.register({
      messageReceived: (message) => {
        if (message.kind === "follow" && !message.isRoutine) earlyCount += 1;
      },
    });
    for (let index = 0; index < 10; index += 1) {
      await (await start(`sensor ${index}`)).transmit(typeOf(index), { level: index });
      await expect.poll(() => all("message")[index]?.schema?.notation).toBe("avro");
    }
    // The reply to its own second query may arrive late.
    expect(earlyCount).toBeLessThanOrEqual(1);
  });

  test("a sender that the router does not know yet is still asked at once", async () => {
    const { programs, plexus } = await observeAt(url, { skipsCounters: true });
    const sender = await start("unknown");
    const { router } = plexus.internals.control.obtain();
    vi.spyOn(router, "renewAt").mockReturnValue(false);
    const renew = vi.spyOn(router, "renew");
    await sender.transmit(typeOf(0), { level: 1 });
    await expect.poll(programs).toContain("unknown joined");
    expect(renew).toHaveBeenCalled();
  });
});
