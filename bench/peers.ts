/** The software of others that the benchmarks need, as far as this machine has it. */
import { version as libzmqOfNode } from "zeromq";
import { NatsServer } from "../test/support/nats-server.ts";
import { MissingPeer } from "../test/support/set-up/missing-peer.ts";
import { setUpNatsServer } from "../test/support/set-up/nats-server.ts";
import { setUpOriginal } from "../test/support/set-up/original.ts";
import { setUpPyzmq } from "../test/support/set-up/pyzmq.ts";
import { npmVersion } from "./versions.ts";

export interface Peers extends AsyncDisposable {
  /** The server runs until this object is disposed of. */
  readonly natsServer: NatsServer | undefined;
  /** The path of a Python that has pyzmq. */
  readonly pyzmq: string | undefined;
  /** The path of a Python that has the original plexo. */
  readonly original: string | undefined;
  /** The name and version of each rival, those that npm installs included. */
  readonly descriptions: readonly string[];
  /** What is missing, with the reason. */
  readonly leftOut: readonly string[];
}

export async function setUpPeers(): Promise<Peers> {
  const descriptions = [
    `mitt ${npmVersion("mitt")}`,
    `RxJS ${npmVersion("rxjs")}`,
    `zeromq ${npmVersion("zeromq")} with libzmq ${libzmqOfNode}`,
  ];
  const leftOut: string[] = [];
  const unlessMissing = async <T>(name: string, setUp: () => Promise<T>) => {
    try {
      return await setUp();
    } catch (error) {
      if (!(error instanceof MissingPeer)) throw error;
      leftOut.push(`${name}: ${error.message}`);
      return undefined;
    }
  };

  const nats = await unlessMissing("nats.js", setUpNatsServer);
  const pyzmq = await unlessMissing("pyzmq", setUpPyzmq);
  const original = await unlessMissing("pyplexo", setUpOriginal);
  if (nats !== undefined) {
    const client = npmVersion("@nats-io/transport-node");
    descriptions.push(`nats.js ${client} with nats-server ${nats.version}`);
  }
  for (const environment of [pyzmq, original]) {
    if (environment !== undefined) descriptions.push(environment.description);
  }
  const natsServer = nats && (await NatsServer.start(nats.file));
  return {
    natsServer,
    pyzmq: pyzmq?.python,
    original: original?.python,
    descriptions,
    leftOut,
    async [Symbol.asyncDispose]() {
      await natsServer?.[Symbol.asyncDispose]();
    },
  };
}
