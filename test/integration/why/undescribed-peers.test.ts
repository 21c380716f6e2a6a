/** `plexo why` with programs that do not describe themselves. */

import { openGanglion } from "plexo";
import { PubSubGanglion } from "plexo/pubsub";
import { expect, onTestFinished, test } from "vitest";
import { Subscriber } from "zeromq";
import { freePort } from "../../support/free-port.ts";
import {
  findingsOf,
  keepSending,
  openPublisher,
  Temperature,
  topic,
} from "../../support/why/network.ts";
import { quietPlexus } from "../../support/wired.ts";

test("what comes over a hidden bridge arrives, though nobody tells how", async () => {
  const { plexus: cellar, url } = await openPublisher("cellar");
  const bind = { host: "127.0.0.1", port: await freePort() };
  const ganglia = [await openGanglion(url), new PubSubGanglion({ bind })];
  await quietPlexus({ ganglia, visibility: "hidden" }).adapt(topic);
  const { plexus: office, url: officeUrl } = await openPublisher("office", { peers: [bind] });
  office.react(Temperature, () => {});
  await cellar.ready(Temperature);
  keepSending(cellar);
  await expect.poll(() => findingsOf(topic, url, officeUrl)).toMatchObject([{ cause: "arrives" }]);
});

test("a ZeroMQ subscriber is at the other end, which does not tell what it does", async () => {
  const { plexus: cellar, address, url } = await openPublisher("cellar");
  const socket = new Subscriber({ linger: 0 });
  onTestFinished(() => socket.close());
  socket.subscribe("dev.brewery.Press.bytes");
  socket.connect(`tcp://${address}`);
  await cellar.ready("dev.brewery.Press.bytes");
  await cellar.transmit(Temperature, 11);
  const text = expect.stringMatching(/^cellar is connected to .*127\.0\.0\.1:\d+/);
  await expect
    .poll(() => findingsOf(topic, url))
    .toMatchObject([
      { cause: "nobody-listens" },
      { cause: "stranger", text },
      { cause: "elsewhere" },
    ]);
});
