/** Native requests and their replies keep their schema ids, on a real NATS server and a real mosquitto. */
import { Namespace, Neuron, openGanglion, Question } from "plexo";
import { jsonCodec } from "plexo/json";
import { describe, expect, test } from "vitest";
import { z } from "zod";
import { answerClients } from "../../../src/cli/commands/bridge/answer.ts";
import { quietPlexus, wire } from "../../support/wired.ts";
import { startMosquitto } from "../mqtt/broker.ts";
import { startServer } from "./server.ts";

const brewery = new Namespace("dev.brewery");
const volumeIn = (name, unit) => new Neuron(name, brewery, jsonCodec(z.number().meta({ unit })));
const dosingIn = (asked, answered) =>
  new Question(volumeIn("Dose", asked), volumeIn("Dosed", answered));
const topic = dosingIn("l", "l").asked.name;

const brokers = {
  nats: async () => ({ url: `nats://${(await startServer()).address}`, subject: topic }),
  mqtt: async () => ({ url: (await startMosquitto()).url, subject: topic.replaceAll(".", "/") }),
};

describe.each(["nats", "mqtt"])("on %s", (kind) => {
  test.each(["on the broker", "behind a bridge"])("with a responder %s", async (where) => {
    const { url, subject } = await brokers[kind]();
    const join = async () => quietPlexus({ ganglia: [await openGanglion(url)] });
    const [panel, near, doses] = [await join(), await join(), []];
    const pump = where === "on the broker" ? near : quietPlexus();
    if (pump !== near) {
      await near.adapt(">");
      await wire(near, pump);
      answerClients(near, [topic]);
    }
    await pump.answer(dosingIn("l", "l"), (litres) => (doses.push(litres), litres)).ready;
    await near.flush();
    const options = { subject, timeoutMs: 20_000 };
    expect(await panel.ask(dosingIn("l", "l"), 1, options)).toBe(1);
    const millilitres = panel.ask(dosingIn("ml", "l"), 500, options);
    await expect(millilitres).rejects.toMatchObject({ status: 400 });
    await expect(panel.ask(dosingIn("l", "ml"), 2, options)).rejects.toThrow(/another schema/);
    expect(doses).toEqual([1, 2]);
  });
});
