/** Sends text inside one process: every reactant to the type gets it. */
import { Neuron, Plexus, stringCodec } from "plexo";

const Greeting = new Neuron("Greeting", "dev.plexo.examples", stringCodec);

await using plexus = new Plexus();

plexus.react(Greeting, (text) => console.log(`one heard: ${text}`));
const another = plexus.react(Greeting, (text) => console.log(`another heard: ${text}`));
await plexus.transmit(Greeting, "Hello!");

// A subscription can also be ended by an AbortSignal, and it ends with its plexus.
another.unsubscribe();
await plexus.transmit(Greeting, "Hello again!");
