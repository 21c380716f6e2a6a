/** The CPU time of a kept value between two programs, beside NATS's key-value store. Needs Linux. */
import { freePort } from "../../test/support/free-port.ts";
import { NatsServer } from "../../test/support/nats-server.ts";
import { setUpCurrentNatsServer } from "../../test/support/set-up/nats-server.ts";
import { cpuTimeSections, type Entrant, meshUrl } from "../quickstart/cpu-time.ts";
import type { Result } from "../results-file.ts";
import { npmVersion } from "../versions.ts";
import { keyValueTitles } from "./table.ts";

export async function keyValueResults(rounds: number, scale: number): Promise<Result[]> {
  const { file, version } = await setUpCurrentNatsServer();
  await using store = await NatsServer.start(file, { jetstream: true });
  await using server = await NatsServer.start(file);
  const ours = "plexo, kept, with a state";
  const entrants: Entrant[] = [
    { library: ours, url: meshUrl(await freePort()) },
    { library: "NATS key-value", url: `nats://${store.address}`, serverPid: store.pid },
    { library: "nats.js", url: `nats://${server.address}`, serverPid: server.pid },
  ];
  const targets = [
    { ours, rival: "NATS key-value", ratio: 1 },
    { ours, rival: "nats.js" },
  ];
  const text = `With nats-server ${version} and @nats-io/kv ${npmVersion("@nats-io/kv")}.`;
  return [
    ...(await cpuTimeSections({ entrants, titles: keyValueTitles, targets }, rounds, scale)),
    { title: keyValueTitles.peers, text },
  ];
}
