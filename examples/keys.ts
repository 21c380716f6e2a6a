/** Two ends of a pair that know each other by their keys: `node build/examples/keys.js [PORT]`. */
import { Neuron, stringCodec } from "plexo";
import { curve, generateCurveKeys } from "plexo/curve";
import { PairGanglion } from "plexo/pair";

const Note = new Neuron("Note", "dev.plexo.examples", stringCodec);
const address = { host: "127.0.0.1", port: Number(process.argv[2] ?? 5580) };

// In real use each end generates its own keys, and tells the other only the public one.
const hubKeys = generateCurveKeys();
const sensorKeys = generateCurveKeys();

const hub = new PairGanglion({
  bind: address,
  curve: await curve({ keys: hubKeys, clients: [sensorKeys.publicKey] }),
});
await hub.opened;
const sensor = new PairGanglion({
  connect: address,
  curve: await curve({ keys: sensorKeys, servers: { "*": hubKeys.publicKey } }),
});

hub.react(Note, (note) => console.log("the hub got, encrypted on its way:", note));
await sensor.transmit(Note, "11.4 °C");
await sensor.flush(); // Waits for the hub, however long the handshake takes.
await sensor.close();
await hub.close();
