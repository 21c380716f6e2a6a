/** An idle program, which reports its CPU time for each line of input: `end.js JOB`. */
import { createSocket } from "node:dgram";
import { once } from "node:events";
import process from "node:process";
import { report } from "../wire/reporting.ts";
import { type QuietJob, urlOf } from "./job.ts";

// "as": the benchmark has passed a QuietJob.
const job = JSON.parse(process.argv[2] ?? "") as QuietJob;
await (job.role === "plexo" ? shareState(job) : sendBare(job));
report({ kind: "subscribed" });
process.stdin.on("data", () => {
  const { user, system } = process.cpuUsage();
  report({ kind: "done", elapsedNs: (user + system) * 1_000 });
});

/** Publishes one key of a kept type, and subscribes to the keys of all programs. */
async function shareState({ port, index, url = urlOf(port) }: QuietJob): Promise<void> {
  // Imported here, so that the bare program does not load plexo.
  const { Namespace, Neuron, openGanglion, Plexus } = await import("plexo");
  const { jsonCodec } = await import("plexo/json");
  const codec = jsonCodec<{ name: string; celsius: number }>();
  const Sensor = new Neuron("Sensor", new Namespace("dev.plexo.bench"), codec, {
    keep: ({ name }) => name,
  });
  const name = `sensor ${index}`;
  const plexus = new Plexus({ name, ganglia: [await openGanglion(url)] });
  const state = plexus.state(Sensor);
  await plexus.transmit(Sensor, { name, celsius: 11.4 });
  await state.ready;
}

/** Sends one packet a second to a group, and receives the packets of all programs. */
async function sendBare({ port }: QuietJob): Promise<void> {
  const group = "239.255.0.1";
  const socket = createSocket({ type: "udp4", reuseAddr: true });
  socket.on("message", () => {});
  socket.bind(port, group);
  await once(socket, "listening");
  socket.addMembership(group, "127.0.0.1");
  // A port of its own tells its packets from those of the other programs.
  const sender = createSocket("udp4");
  sender.bind(0, "127.0.0.1");
  await once(sender, "listening");
  sender.setMulticastInterface("127.0.0.1");
  const packet = new Uint8Array(100);
  setInterval(() => sender.send(packet, port, group), 1_000);
}
