/**
 * The two programs of the scenario, each in its own process so that it can be killed:
 * `sender KEY…` and `announcer [HIDDEN_FIELD]`. They use the built package.
 */
import process from "node:process";
import { Namespace, Neuron, openGanglion, Plexus } from "plexo";
import { announce } from "plexo/home-assistant";
import { jsonCodec } from "plexo/json";
import { msgpackCodec } from "plexo/msgpack";
import * as z from "zod";

const brewery = new Namespace("dev.brewery");
const mode = z.enum(["idle", "cooling"]);
const tank = z.object({
  tank: z.string(),
  celsius: z.number().meta({ unit: "°C", deviceClass: "temperature" }),
  target: z.number(),
  isOpen: z.boolean(),
  mode,
  items: z.int(),
  note: z.string(),
  spare: z.number().optional(),
  filledAt: z.date(),
  pump: z.object({ rpm: z.number() }),
});
const Tank = new Neuron("Tank", brewery, msgpackCodec(tank), { keep: (value) => value.tank });
/** @param {string} name @param {z.ZodRawShape} fields */
const commandOf = (name, fields) =>
  new Neuron(name, brewery, jsonCodec(z.object({ tank: z.string(), ...fields })));
const commands = {
  target: commandOf("SetPoint", { target: z.number() }),
  isOpen: commandOf("Lid", { isOpen: z.boolean() }),
  mode: commandOf("Mode", { mode }),
  note: commandOf("Note", { note: z.string() }),
};
const Flush = commandOf("Flush", {});

const [role, ...rest] = process.argv.slice(2);
const url = role === "sender" ? "pubsub://127.0.0.1:5570" : "pubsub://127.0.0.1:5571";
const peer = role === "sender" ? "127.0.0.1:5571" : "127.0.0.1:5570";
const plexus = new Plexus({ ganglia: [await openGanglion(`${url}?peers=${peer}`)] });
plexus.on("incident", ({ message }) => console.log(`${role}: ${message}`));

if (role === "sender") {
  const tanks = plexus.state(Tank);
  for (const key of rest) {
    await plexus.transmit(Tank, {
      tank: key,
      celsius: 11.5,
      target: 12,
      isOpen: false,
      mode: "idle",
      items: 3,
      note: "x".repeat(300),
      filledAt: new Date("2026-01-02T03:04:05Z"),
      pump: { rpm: 900 },
    });
  }
  for (const neuron of [...Object.values(commands), Flush]) {
    plexus.react(neuron, (command) => {
      process.send({ [neuron.typeName]: command });
      return plexus.transmit(Tank, { ...tanks.entry(command.tank)?.value, ...command });
    });
  }
  process.on("message", (key) => plexus.withdraw(Tank, key));
} else {
  const fields = {
    isOpen: { deviceClass: "door" },
    target: { unit: "°C", deviceClass: "temperature" },
    ...Object.fromEntries(rest.map((name) => [name, false])),
  };
  await announce(plexus, "mqtt://127.0.0.1:1883", {
    id: "cellar",
    sweepAfterMs: 3_000,
    types: [{ state: Tank, fields, commands, buttons: { flush: Flush } }],
  });
}
process.send("ready");
