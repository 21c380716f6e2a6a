/** One end of a pair, in a process of its own: `end.js RIVAL JOB`. */
import process from "node:process";
import { counter } from "../wire/counter.ts";
import { report, reportDone } from "../wire/reporting.ts";
import { rivalAndJob } from "../wire/rival-and-job.ts";
import { sendAll } from "../wire/send-all.ts";
import type { Job } from "./job.ts";
import type { Link } from "./plexo.ts";
import type { PairEnd, PairRival } from "./rival.ts";

const { rival, job } = await rivalAndJob<PairRival, Job>({
  "plexo raw": async () => raw((await import("./plexo-pair.ts")).pairLink),
  "plexo typed JSON": async () => typed((await import("./plexo-pair.ts")).pairLink),
  "plexo raw, NATS": async () => raw((await import("./plexo-nats.ts")).natsLink),
  "plexo typed JSON, NATS": async () => typed((await import("./plexo-nats.ts")).natsLink),
  "zeromq PAIR": async () => (await import("./zeromq.ts")).zeromqPair,
  "nats.js": async () => (await import("./nats.ts")).nats,
  "nats.js, JSON": async () => (await import("./nats.ts")).natsJson,
  "MQTT.js, QoS 0": async () => (await import("./mqtt.ts")).mqttJs(0),
  "MQTT.js, QoS 1": async () => (await import("./mqtt.ts")).mqttJs(1),
  "plexo raw, QoS 0": async () => raw((await import("./plexo-mqtt.ts")).mqttLink(0)),
  "plexo raw, QoS 1": async () => raw((await import("./plexo-mqtt.ts")).mqttLink(1)),
  "bare node:net": async () => (await import("./bare-net.ts")).bareNet,
  "bare node:net, JSON": async () => (await import("./bare-net.ts")).bareNetJson,
});
const messagesInAll = job.warmUp + job.messages;
if (job.role === "listener") await listen();
else await connect();

async function raw(link: Link): Promise<PairRival> {
  return (await import("./plexo.ts")).plexoRaw(link);
}

async function typed(link: Link): Promise<PairRival> {
  return (await import("./plexo.ts")).plexoJson(link);
}

async function listen(): Promise<void> {
  const { end, port } = await rival.listen(job.port, job.payloadBytes);
  const { onPayload, elapsedNs } = job.scenario === "one way" ? countAll() : echoAll(end);
  await end.receive(onPayload);
  report({ kind: "listening", port });
  await reportDone(await elapsedNs);
  await end.close();
}

async function connect(): Promise<void> {
  const end = await rival.connect(job.port, job.payloadBytes);
  await reportDone(job.scenario === "one way" ? await tellAll(end) : await askAll(end));
  await end.close();
}

/** What a listener does with each message, and the measured time, which is known after the last one. */
interface Listening {
  readonly onPayload: () => void;
  readonly elapsedNs: Promise<number>;
}

function countAll(): Listening {
  const { count, elapsedNs } = counter(job.warmUp, job.messages);
  return { onPayload: count, elapsedNs };
}

/** Answers each message. The connector measures the time, so the listener reports 0. */
function echoAll(end: PairEnd): Listening {
  const { count, elapsedNs } = counter(job.warmUp, job.messages);
  const onPayload = (): void => {
    void end.send();
    count();
  };
  return { onPayload, elapsedNs: elapsedNs.then(() => 0) };
}

async function tellAll(end: PairEnd): Promise<number> {
  await sendAll(end, messagesInAll);
  return 0;
}

async function askAll(end: PairEnd): Promise<number> {
  let start = 0n;
  let answered = (): void => {};
  await end.receive(() => answered());
  for (let index = 0; index < messagesInAll; index++) {
    if (index === job.warmUp) start = process.hrtime.bigint();
    const answer = new Promise<void>((resolve) => {
      answered = resolve;
    });
    await end.send();
    await answer;
  }
  return Number(process.hrtime.bigint() - start);
}
