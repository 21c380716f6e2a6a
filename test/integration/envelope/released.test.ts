/** The first release of this package reads envelopes with optional fields, which it does not know. */
import { afterAll, expect, test } from "vitest";
import { Pair } from "zeromq";
import type { Ganglion } from "../../../src/core/ganglion.ts";
import { bytesOf, fieldsVectors } from "../../support/envelope/vectors.ts";
import { ReleasedPackage } from "../../support/released-package.ts";

const vectors = fieldsVectors();

const released = new ReleasedPackage();
afterAll(() => released.remove());

/** The next messages of a ganglion, as the golden file describes them without their fields. */
function arrivals(ganglion: Ganglion) {
  return new Promise((done) => {
    const got: unknown[] = [];
    ganglion.reactRaw("dev.>", (bytes, { topic, id }) => {
      got.push({ topic, payload: Buffer.from(bytes).toString("hex"), id });
      if (got.length === vectors.length) done(got);
    });
  });
}

test("its CustomGanglion", async () => {
  const { CustomGanglion } = await released.load("ganglion/custom");
  const ganglion = new CustomGanglion({ send() {} });
  const arrived = arrivals(ganglion);
  for (const { hex } of vectors) ganglion.receive(bytesOf(hex));
  expect(await arrived).toEqual(
    vectors.map(({ expected: { topic, payload, id } }) => ({
      topic,
      payload,
      // One hop more: it has crossed another transport.
      id: id && { origin: BigInt(`0x${id[0]}`), sequence: id[1], hops: id[2] + 1 },
    })),
  );
  await ganglion.close();
});

test("its PairGanglion", async () => {
  const { PairGanglion } = await released.load("ganglion/pair");
  const ganglion = new PairGanglion({ bind: { host: "127.0.0.1", port: 0 } });
  await ganglion.opened;
  const arrived = arrivals(ganglion);
  const socket = new Pair({ linger: 0 });
  socket.connect(`tcp://127.0.0.1:${ganglion.address.port}`);
  for (const { hex } of vectors) await socket.send(bytesOf(hex));
  // Ids count only from plexo peers.
  expect(await arrived).toEqual(
    vectors.map(({ expected: { topic, payload } }) => ({ topic, payload, id: undefined })),
  );
  socket.close();
  await ganglion.close();
});
