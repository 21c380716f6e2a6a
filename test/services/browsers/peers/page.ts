/** A page that connects to the server in its query, and leaves the rest to scripts of the tests. */
import { type Neuron, Plexus } from "plexo";
import { WebSocketGanglion } from "plexo/websocket";
import * as vocabulary from "./vocabulary.ts";

declare const location: { readonly search: string };

const { url = "", token } = Object.fromEntries(new URLSearchParams(location.search));
const socket = new WebSocketGanglion(token === undefined ? { url } : { url, token });
const plexus = new Plexus({ ganglia: [socket] });
const got: unknown[] = [];

Object.assign(globalThis, vocabulary, {
  socket,
  plexus,
  got,
  /** Subscribes, and puts the messages into `got`. */
  collect: (neuron: Neuron) => plexus.react(neuron, (value) => void got.push(value)).ready,
});
