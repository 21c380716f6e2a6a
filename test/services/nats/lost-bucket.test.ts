/** Running servers write the site's changes into a bucket that has lost them. */
import { expect, onTestFinished, test } from "vitest";
import { Relay } from "../../support/relay.ts";
import { manage } from "./brewery.ts";
import { expectAll, startProgram, startReplica, startStream, Target } from "./settings-site.ts";

const bucketStream = "KV_plexo_SITE";

async function expectEntryCount(address: string, count: number) {
  const { streams } = await manage(address);
  const read = async () => (await streams.info(bucketStream)).state.messages;
  await expect.poll(read).toBe(count);
}

test("the settings outlast the loss of the bucket and the next deploy", async () => {
  const { nats, url } = await startStream();
  const writer = await startReplica(url);
  await writer.set("copied", 12);
  await writer.plexus.close();
  const old = await startReplica(url);
  for (const tank of ["own", "deleted"]) await old.set(tank, 13);
  await old.remove("deleted");
  await (await manage(nats.address)).streams.delete(bucketStream);
  await expectEntryCount(nats.address, 3);
  await old.plexus.close();
  await expectAll([(await startReplica(url)).page.state(Target)], { copied: 12, own: 13 });
});

test("a server that was cut off brings back neither an older value nor a deleted one", async () => {
  const { nats, url } = await startStream();
  const relay = await Relay.open();
  onTestFinished(() => relay.close());
  const target = { host: "127.0.0.1", port: nats.port };
  relay.target = target;
  const cutOff = await startReplica(`nats://127.0.0.1:${relay.address.port}?stream=SITE`);
  const other = await startReplica(url);
  for (const tank of ["changed", "deleted"]) await cutOff.set(tank, 12);
  relay.target = undefined;
  relay.cut();
  await other.set("changed", 22);
  await other.remove("deleted");
  await (await manage(nats.address)).streams.delete(bucketStream);
  await expectEntryCount(nats.address, 2);
  await other.plexus.close();
  relay.target = target;
  const { plexus } = await startProgram(url);
  await expectAll([cutOff.page.state(Target), plexus.state(Target)], { changed: 22 });
});
