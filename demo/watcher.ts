/** Shows readings and alerts as they come: in place on a terminal, as lines elsewhere. */
import process from "node:process";
import { type Neuron, Plexus } from "plexo";
import { Inbox } from "./accounts/inbox.ts";
import { printIncidents } from "./launch/incidents.ts";
import { Launched } from "./launch/launched.ts";
import {
  Alert,
  everything,
  LoadReading,
  MemoryReading,
  NetworkReading,
  SetPoint,
  type Stamp,
  Tally,
  TemperatureReading,
} from "./types.ts";
import { Scene, type Sight } from "./view/scene.ts";
import { screenOn } from "./view/screen-on.ts";
import { loadText, memoryText, networkText, temperatureText } from "./view/wording.ts";

const drawIntervalMs = 200;

const launched = new Launched();
const plexus = new Plexus({ name: "watcher", ganglia: [await launched.openTransport()] });
printIncidents(plexus);
const inbox = new Inbox(everything);
const scene = new Scene(performance.now());

for (const neuron of everything) {
  plexus.react(neuron, (message) => inbox.took(neuron.name, message));
}

show(LoadReading, (reading) => {
  return { about: "load", text: loadText(reading), value: reading.busy, top: 1 };
});
show(MemoryReading, (reading) => {
  const { usedBytes, totalBytes } = reading;
  return { about: "memory", text: memoryText(reading), value: usedBytes, top: totalBytes };
});
show(NetworkReading, (reading) => {
  const value = reading.receivedBytesPerSecond + reading.sentBytesPerSecond;
  return { about: "network", text: networkText(reading), value };
});
show(TemperatureReading, (reading) => {
  const value = Math.max(...reading.places.map(({ celsius }) => celsius));
  return { about: "temperature", text: temperatureText(reading), value, top: 100 };
});
// Begins with the last ones, which may be older than this program.
plexus.react(Alert, (alert) => scene.alert(alert, momentOf(alert)), { kept: true });
plexus.react(Tally, (tally) => scene.tally(tally, inbox.has(tally), performance.now()));
const setPoint = plexus.state(SetPoint);
setPoint.on("change", async () => {
  const entry = setPoint.entry();
  // Over NATS with a stream, the server may still have the set-point of an earlier demo.
  if (entry === undefined || entry.isStored) return;
  const { value, sentAt, isStale, stale } = entry;
  const sighting = { celsius: value.celsius, setAtMs: sentAt?.getTime(), isStale };
  scene.setPoint(sighting, stale?.reason, performance.now());
  await launched.saw(sighting);
});

const screen = screenOn(process.stdout, () => void launched.unread());
const draw = (): void => screen.draw(scene, performance.now());
const drawing = setInterval(draw, drawIntervalMs);
await launched.join(plexus, { takes: inbox.topics });
await inbox.complete(await launched.ended);
clearInterval(drawing);
draw();
screen.end();
await plexus.close();
await launched.done({ receipts: inbox.receipts() });

/** Shows the last reading of a sensor, and whether it still holds. */
function show<Reading extends Stamp>(
  neuron: Neuron<Reading>,
  sightOf: (reading: Reading) => Sight,
): void {
  plexus.state(neuron).on("change", ({ value: reading, isStale }) => {
    if (reading === undefined) return;
    const sight = sightOf(reading);
    if (isStale) scene.gone(sight);
    else scene.reading(sight, reading, performance.now());
  });
}

/** When a message was sent, by the clock of the scene. */
function momentOf({ at }: Stamp): number {
  return performance.now() - (Date.now() - Date.parse(at));
}
