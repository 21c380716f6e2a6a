/** `plexo why` with programs of release 0.1, which do not describe themselves. */
import { expect, onTestFinished, test } from "vitest";
import { freePort } from "../../support/free-port.ts";
import { ReleasedPackage } from "../../support/released-package.ts";
import {
  findingsOf,
  keepSending,
  openPublisher,
  Temperature,
  topic,
} from "../../support/why/network.ts";

/** @param ganglia The options of a pub/sub ganglion each. */
async function openOld(...ganglia) {
  const released = new ReleasedPackage();
  onTestFinished(() => released.remove());
  const [{ Plexus }, { PubSubGanglion }] = await Promise.all(
    ["index", "ganglion/pubsub"].map((name) => released.load(name)),
  );
  const old = new Plexus({ ganglia: ganglia.map((options) => new PubSubGanglion(options)) });
  old.on("incident", () => {});
  onTestFinished(() => old.close());
  return old;
}

function peerAt(address) {
  const [host, port] = address.split(":");
  return { host, port: Number(port) };
}

test("what comes over an old version arrives, though nobody tells how", async () => {
  const { plexus: cellar, address, url } = await openPublisher("cellar");
  const bind = { host: "127.0.0.1", port: await freePort() };
  const old = await openOld({ peers: [peerAt(address)] }, { bind });
  await old.adapt(topic);
  const { plexus: office, url: officeUrl } = await openPublisher("office", { peers: [bind] });
  office.react(Temperature, () => {});
  await cellar.ready(Temperature);
  keepSending(cellar);
  await expect.poll(() => findingsOf(topic, url, officeUrl)).toMatchObject([{ cause: "arrives" }]);
});

test("an old version is at the other end, which does not tell what it does", async () => {
  const { plexus: cellar, address, url } = await openPublisher("cellar");
  const old = await openOld({ peers: [peerAt(address)] });
  old.reactRaw("dev.brewery.Press.bytes", () => {});
  await cellar.ready("dev.brewery.Press.bytes");
  await cellar.transmit(Temperature, 11);
  const text = expect.stringMatching(/^cellar is connected to plexo 0\.1\.0 at 127\.0\.0\.1:\d+/);
  await expect
    .poll(() => findingsOf(topic, url))
    .toMatchObject([
      { cause: "nobody-listens" },
      { cause: "stranger", text },
      { cause: "elsewhere" },
    ]);
});
