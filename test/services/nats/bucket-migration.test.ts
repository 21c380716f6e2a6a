/** The records that releases 0.7 to 0.10 have left in the entry of the programs; see stored-buckets.test.ts. */
import { headers as makeHeaders } from "@nats-io/transport-node";
import { describe, expect, test } from "vitest";
import { serverStoresOf } from "../../../src/plexus/kept/server-stores.ts";
import { makeFolder, startServe } from "../../support/console/running-serve.ts";
import { copyOfStored } from "../../support/stored/files.ts";
import {
  delayedUrlOf,
  expectAll,
  startProgram,
  startReplica,
  Target,
  topic,
} from "./settings-site.ts";
import { startStoredServer } from "./stored-streams.ts";

const bucketStream = "KV_plexo_SITE";
const prefix = `$KV.plexo_SITE.${topic}.`;
const ofProgram = { own: [7, "restored"], overridden: [4, "restored"] };
const migrated = ["changed=site", "deleted=site", "set=site"];

async function restoreSite(version: string) {
  const { server, manager } = await startStoredServer(version, "bucket");
  const read = (name: string) =>
    manager.streams.getMessage(bucketStream, { last_by_subj: prefix + name });

  async function siteEntries() {
    const { state } = await manager.streams.info(bucketStream, { subjects_filter: `${prefix}*` });
    const names = Object.keys(state.subjects).map((subject) => subject.slice(prefix.length));
    return names.filter((name) => name.endsWith("=site")).sort();
  }

  /** Stores an entry with the headers of another, and with further ones. */
  async function copy(from: string, to: string, further: object = {}) {
    const { header, data } = await read(from);
    const headers = makeHeaders();
    for (const [name, [value]] of header) if (!name.startsWith("Nats-")) headers.set(name, value);
    for (const [name, value] of Object.entries(further)) headers.set(name, value);
    const payload = new TextDecoder().decode(data).replace(from, to);
    await manager.jetstream().publish(prefix + to, payload, { headers });
  }

  const lastSequence = async () => (await manager.streams.info(bucketStream)).state.last_seq;
  const url = `nats://${server.address}?stream=SITE`;
  return { server, manager, url, read, copy, siteEntries, lastSequence };
}

describe.each(["0.7", "0.8", "0.9", "0.10"])("a bucket of %s", (version) => {
  test("migrates once, although two servers start together and a third follows", async () => {
    const { url, siteEntries, lastSequence } = await restoreSite(version);
    const before = await lastSequence();
    const replicas = await Promise.all([startReplica(url), startReplica(url)]);
    await expect.poll(siteEntries).toEqual(migrated);
    await Promise.all(replicas.map(({ plexus }) => plexus.close()));
    const next = await startReplica(url);
    await expectAll([next.page.state(Target)], { ...ofProgram, set: 11, changed: 12 });
    expect(await lastSequence()).toBe(before + migrated.length);
    expect([...replicas, next].flatMap(({ incidents }) => incidents)).toEqual([]);
  });

  test("keeps a setting through an override and a deploy", async () => {
    const { url, siteEntries } = await restoreSite(version);
    const first = await startReplica(url);
    await expect.poll(siteEntries).toEqual(migrated);
    await first.plexus.close();
    const { plexus } = await startProgram(url);
    await plexus.transmit(Target, { tank: "set", degrees: 4 });
    plexus.withdraw(Target, "set");
    await plexus.flush();
    const states = [(await startReplica(url)).page.state(Target)];
    await expectAll(states, { ...ofProgram, set: 11, changed: 12 });
  });
});

test("a withdrawal leaves a setting that no server has migrated yet", async () => {
  const { url } = await restoreSite("0.10");
  const { plexus, incidents } = await startProgram(url);
  plexus.withdraw(Target, "set");
  await plexus.flush();
  expect(incidents).toEqual([expect.stringContaining(`the site's setting "set"`)]);
  const states = [(await startReplica(url)).page.state(Target)];
  await expectAll(states, { ...ofProgram, set: 11, changed: 12 });
});

test("a deleted setting does not return from its old entry when its marker is gone", async () => {
  const { url, manager, read } = await restoreSite("0.10");
  const replica = await startReplica(url);
  await replica.remove("set");
  await expect.poll(async () => (await read("set")).header.get("KV-Operation")).toBe("DEL");
  await replica.plexus.close();
  await manager.streams.purge(bucketStream, { filter: `${prefix}set=site` });
  await expectAll([(await startReplica(url)).page.state(Target)], { ...ofProgram, changed: 12 });
});

test("a deletion whose server was killed before it had replaced the old entry is final", async () => {
  const { url, read } = await restoreSite("0.10");
  const { plexus } = await startProgram(url);
  const [bucket] = serverStoresOf(plexus.internals.host, topic);
  Object.assign(bucket, { markerRetention: { count: 0, ageMs: 0 } });
  const { version } = await bucket.read(topic, "set");
  await bucket.delete(topic, "set", { version: version + 1, writer: "-" });
  // The sweep removes the markers that hide nothing.
  await expect.poll(() => read("withdrawn")).toBeNull();
  await plexus.close();
  expect(await read("set=site")).not.toBeNull();

  const states = [(await startReplica(url)).page.state(Target)];
  await expectAll(states, { ...ofProgram, changed: 12 });
  await expect.poll(async () => (await read("set")).header.get("KV-Operation")).toBe("DEL");
});

test("a setting that was deleted behind an override does not return from its server's file", async () => {
  const { url, read, copy } = await restoreSite("0.10");
  const version = (await read("overridden")).header.get("Plexo-Version");
  await copy("overridden", "overridden", { "Plexo-Deletes-Below": version });
  const { page } = await startReplica(url, { store: copyOfStored("0.10", "bucket-store") });
  const rest = { own: ofProgram.own, set: 11, changed: 12, uncovered: 15 };
  await expectAll([page.state(Target)], { ...ofProgram, ...rest });
  await expect.poll(() => read("overridden=site")).not.toBeNull();
  const { plexus } = await startProgram(url);
  plexus.withdraw(Target, "overridden");
  await expectAll([page.state(Target), plexus.state(Target)], rest);
});

test("a server that is killed during the migration loses nothing, and the next one continues", async () => {
  const { server, url, copy, siteEntries } = await restoreSite("0.10");
  const keys = Array.from({ length: 200 }, (_, index) => `tank${index}`);
  for (const [index, key] of keys.entries()) {
    const id = `${"a".repeat(16)}${index.toString(16).padStart(16, "0")}00`;
    await copy("set", key, { "Plexo-Key": key, "Plexo-Id": id });
  }
  // It tells `plexo serve` of the type.
  (await startProgram(url)).plexus.state(Target);
  const served = await startServe([await delayedUrlOf(server, 100), "--store", makeFolder()("a")]);
  await expect.poll(async () => (await siteEntries()).length).toBeGreaterThan(0);
  served.command.child.kill("SIGKILL");
  await served.command.exitCode;
  expect((await siteEntries()).length).toBeLessThan(keys.length);

  const settings = Object.fromEntries(keys.map((key) => [key, 11]));
  const states = [(await startReplica(url)).page.state(Target)];
  await expectAll(states, { ...ofProgram, ...settings, set: 11, changed: 12 });
  await expect.poll(async () => (await siteEntries()).length).toBe(keys.length + migrated.length);
});
