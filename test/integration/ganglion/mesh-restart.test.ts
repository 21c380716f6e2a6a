/** A member that closes in order is no failure. */
import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { stringCodec } from "../../../src/codec/string.ts";
import { Neuron } from "../../../src/core/neuron.ts";
import { Question } from "../../../src/core/question.ts";
import { MeshGanglion } from "../../../src/ganglion/mesh/index.ts";
import { meshKeysOf } from "../../../src/io/mesh/keys.ts";
import { openPlexus } from "../../support/joined.ts";
import { ownMesh } from "../../support/mesh-world.ts";
import { namespace } from "../../support/neurons.ts";

const Text = new Neuron("Text", namespace, stringCodec);
const Echo = new Question(Text, new Neuron("Echo", namespace, stringCodec));

test("copies of requests in flight to a closing member cause no incident", async () => {
  const options = ownMesh();
  const [mesh, leaving] = [new MeshGanglion(options), new MeshGanglion(options)];
  const requester = openPlexus({ ganglia: [mesh] });
  const incidents: string[] = [];
  requester.on("incident", ({ message }) => void incidents.push(message));
  openPlexus({ ganglia: [new MeshGanglion(options)] }).answer(Echo, (text) => text);
  leaving.react(Text, () => {});
  await requester.ready(Text, { receivers: 2 });
  await requester.ask(Echo, "first");
  const closed = leaving.close();
  while (mesh.peerCount > 1) await requester.ask(Echo, "next");
  await closed;
  await expect.poll(() => Object.keys(mesh.stats().dropped)).toEqual(["closed"]);
  expect(incidents).toEqual([]);
});

test.for([
  [true, "", "ended during its handshake"],
  [false, "", "ended during its handshake"],
  [true, "this is no TLS record", "TLS handshake failed"],
] as const)(
  "TLS (as server: %s) with a peer that sends %j and leaves",
  async ([isServer, text, why]) => {
    const server = createServer((peer) =>
      peer
        .on("error", () => {})
        .resume()
        .end(text),
    );
    onTestFinished(() => void server.close());
    await once(server.listen(0, "127.0.0.1"), "listening");
    const socket = connect((server.address() as AddressInfo).port, "127.0.0.1");
    onTestFinished(() => void socket.destroy());
    await once(socket, "connect");
    await expect(meshKeysOf(new Uint8Array(32), "").secure(socket, isServer)).rejects.toThrow(why);
  },
);
