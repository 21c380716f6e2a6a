/** A keeper has a kept value and sends ticks; a newcomer reports what it sees of them: `member.js JOB`. */
import process from "node:process";
import { openGanglion, Plexus } from "plexo";
import { readingNeuron } from "../kept/plexo.ts";
import { neuronOf } from "../pubsub/neuron-of.ts";
import { report } from "../wire/reporting.ts";
import type { MemberJob } from "./job.ts";

// "as": the benchmark has passed a MemberJob.
const { role, url } = JSON.parse(process.argv[2] ?? "") as MemberJob;
const [Tick, Reading] = [neuronOf("dev.plexo.bench.Tick.bytes"), readingNeuron("Reading")];
const plexus = new Plexus({ ganglia: [await openGanglion(url)] });
// Nobody takes the first ticks, and the keeper is killed on purpose.
plexus.on("incident", () => {});

if (role === "keeper") {
  await plexus.transmit(Reading, { tank: "A", note: "" });
  setInterval(() => void plexus.transmitRaw(Tick, new Uint8Array(1)), 5);
  report({ kind: "listening", port: 0 });
} else {
  await new Promise((resolve) => void plexus.reactRaw(Tick, resolve));
  report({ kind: "subscribed" });
  plexus
    .state(Reading)
    .on("change", ({ isStale }) =>
      report(isStale ? { kind: "done", elapsedNs: 0 } : { kind: "subscribed" }),
    );
}
