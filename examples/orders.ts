/** The request and the reply of the worker pool. */
import { Namespace, Neuron, Question } from "plexo";
import { jsonCodec } from "plexo/json";
import * as z from "zod";

const brewery = new Namespace("dev.brewery");
const Order = new Neuron("Order", brewery, jsonCodec(z.object({ id: z.number() })));
const Filled = new Neuron("Filled", brewery, jsonCodec(z.object({ worker: z.number() })));

export const Fill = new Question(Order, Filled);
