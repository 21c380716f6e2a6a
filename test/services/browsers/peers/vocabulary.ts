/** The types that the pages and their server share. */
import { Namespace, Neuron, Question } from "plexo";
import { jsonCodec } from "plexo/json";

const space = new Namespace("dev.pages");

export const Down = new Neuron("Down", space, jsonCodec<number>());
export const Up = new Neuron("Up", space, jsonCodec<number>());
export const Text = new Neuron("Text", space, jsonCodec<string>());
export const Door = new Neuron("Door", space, jsonCodec<{ name: string; isOpen: boolean }>(), {
  keep: ({ name }) => name,
});

const Result = new Neuron("Result", space, jsonCodec<number>());
export const Double = new Question(new Neuron("Double", space, jsonCodec<number>()), Result);
export const Square = new Question(new Neuron("Square", space, jsonCodec<number>()), Result);
