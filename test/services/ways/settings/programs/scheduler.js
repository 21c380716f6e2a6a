/** A scheduler with its own store, as in docs/kept.md. Its arguments are a URL and the store's folder. */
import process from "node:process";
import { openGanglion, Plexus } from "plexo";
import { fileStore } from "plexo/store";
import { serveCalls } from "./calls.js";
import { Setting } from "./types.js";

const [url, folder] = process.argv.slice(2);
const plexus = new Plexus({
  name: "scheduler",
  ganglia: [await openGanglion(url)],
  store: fileStore(folder),
});
const state = plexus.state(Setting);
process.once("SIGTERM", () => void plexus.close().finally(() => process.exit()));

serveCalls({
  ready: () => state.ready,
  override: (tank, value) => plexus.transmit(Setting, { tank, value }),
  async withdraw(tank) {
    plexus.withdraw(Setting, tank);
    await plexus.flush();
  },
});
