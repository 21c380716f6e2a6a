/** The request and the reply of the worker pool. */
import { Neuron, Question } from "plexo";
import { jsonCodec } from "plexo/json";
import * as z from "zod";

const brewery = "dev.brewery";
const Order = new Neuron("Order", brewery, jsonCodec(z.object({ id: z.number() })));
const Filled = new Neuron("Filled", brewery, jsonCodec(z.object({ worker: z.number() })));

export const Fill = new Question(Order, Filled);
