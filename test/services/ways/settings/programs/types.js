/** The module for `--types`. ../../program.py declares the same types. */
import { Namespace, Neuron } from "plexo";
import { jsonCodec } from "plexo/json";
import * as z from "zod";

const namespace = new Namespace("dev", "brewery");
const schema = z.object({ tank: z.string(), value: z.number().max(1_000).meta({ unit: "°C" }) });
const durable = { keep: "tank", durable: true };

export const Setting = new Neuron("Setting", namespace, jsonCodec(schema), durable);
/** Only clients use this type, so no plexus announces it. */
export const Limit = new Neuron("Limit", namespace, jsonCodec(schema), durable);
