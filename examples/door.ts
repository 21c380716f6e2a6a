/** What hall and panel share: the type of their messages, of which the last one for each door is kept. */
import { Neuron } from "plexo";
import { jsonCodec } from "plexo/json";

interface Door {
  readonly name: string;
  readonly isOpen: boolean;
}

const home = "dev.plexo.home";
export const Door = new Neuron("Door", home, jsonCodec<Door>(), { keep: ({ name }) => name });
