/** Keeps a set-point in a file. It chooses one at random only if the file has none. */
import { randomInt } from "node:crypto";
import { Plexus } from "plexo";
import { fileStore } from "plexo/store";
import { printIncidents } from "./launch/incidents.ts";
import { Launched } from "./launch/launched.ts";
import { SetPoint } from "./types.ts";

const launched = new Launched();
const store = fileStore(launched.store);
const plexus = new Plexus({ name: "controller", store, ganglia: [await launched.openTransport()] });
printIncidents(plexus);

// After a restart the plexus has already restored the value, and serves it to subscribers.
const setPoint = plexus.state(SetPoint);
if (setPoint.entry() === undefined) {
  await plexus.transmit(SetPoint, { celsius: randomInt(80, 140) / 10 });
}
setPoint.close();

await launched.join(plexus, {});
await launched.ended;
await plexus.close();
await launched.done();
