/** The permissions of the example in docs/permissions.md. */
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { MqttConnection } from "../../../src/brokers/mqtt/connection.ts";
import { NatsLink } from "../../../src/brokers/nats/link.ts";
import { BrokeredControl } from "../../../src/brokers/shared/control-carrier.ts";
import { jsonCodec } from "../../../src/codec/json.ts";
import { Namespace, Neuron, openGanglion, Plexus } from "../../../src/index.ts";
import { fileStore } from "../../../src/store/index.ts";
import { until } from "../../../src/testing/until.ts";
import { startMosquitto } from "../mqtt/broker.ts";
import { startServer } from "./server.ts";

const SetPoint = new Neuron("SetPoint", new Namespace("dev.brewery"), jsonCodec(), {
  keep: "tank",
});
const manual = readFileSync("docs/permissions.md", "utf8");
const blockOf = (start: string) => manual.slice(manual.indexOf(`\n${start}`)).split("```")[0];

async function join(url: string, user: string) {
  const plexus = new Plexus({
    ganglia: [await openGanglion(url, { user, password: "test" })],
  });
  const incidents = [];
  plexus.on("incident", (incident) => incidents.push(incident));
  onTestFinished(() => plexus.close());
  return { plexus, incidents };
}

function temporaryFolder(): string {
  const folder = mkdtempSync(`${tmpdir()}/plexo-`);
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

const brokers = {
  async NATS() {
    const configuration = blockOf("authorization {")
      .replaceAll(/\$\w+_PASSWORD/g, "test")
      .replace("users: [", "users: [ { user: plant, password: test }");
    return `nats://${(await startServer({ configuration })).address}`;
  },
  async MQTT() {
    const users = { display: "test", dial: "test", plant: "test" };
    return (
      await startMosquitto({
        users,
        acl: `${blockOf("user display")}\nuser plant\ntopic readwrite #`,
      })
    ).url;
  },
};

describe.each(Object.entries(brokers))("on %s", (name, startBroker) => {
  const confirmed = name === "MQTT" ? "?qos=1" : "";

  test("a reader sees a writer's value as fresh, early and late, without an incident", async () => {
    const url = await startBroker();
    const [early, dial] = [await join(url, "display"), await join(url, "dial")];
    const states = [early.plexus.state(SetPoint)];
    await states[0].ready;
    await dial.plexus.transmit(SetPoint, { tank: "A", celsius: 12 });
    const late = await join(url, "display");
    states.push(late.plexus.state(SetPoint));
    await sleep(5_000);
    for (const state of states)
      expect(state.entry("A")).toMatchObject({ value: { celsius: 12 }, isStale: false });
    expect([early, dial, late].flatMap(({ incidents }) => incidents)).toEqual([]);
    await dial.plexus.close();
    await until("it is stale", () =>
      states.every((state) => state.entry("A").stale?.reason === "closed"),
    );
  });

  test("a reader cannot change state, and a writer cannot read it", async () => {
    const url = await startBroker();
    const [office, chiller, display, dial] = [
      await join(url, "plant"),
      await join(url, "plant"),
      await join(url, "display"),
      await join(url, "dial"),
    ];
    await office.plexus.transmit(SetPoint, { tank: "A", celsius: 12 });
    const [running, peeking] = [chiller.plexus.state(SetPoint), dial.plexus.state(SetPoint)];
    peeking.ready.catch(() => {});
    await running.ready;
    // This program serves a value although the broker has refused it.
    vi.spyOn(BrokeredControl.prototype, "messageRefused").mockImplementation(() => {});
    await display.plexus.transmit(SetPoint, { tank: "A", celsius: 99 });
    await sleep(3_000);
    const late = (await join(url, "plant")).plexus.state(SetPoint);
    await late.ready;
    await until("the snapshot has come", () => late.entry("A") !== undefined);
    for (const state of [running, late])
      expect(state.all("A").map(({ value }) => value.celsius)).toEqual([12]);
    expect(peeking.entry("A")).toBeUndefined();
  });

  test("a denied value leaves its sender's own state", async () => {
    const url = `${await startBroker()}${confirmed}`;
    const [dial, { plexus }] = [await join(url, "dial"), await join(url, "display")];
    await dial.plexus.transmit(SetPoint, { tank: "A", celsius: 12 });
    const state = plexus.state(SetPoint);
    await until("the value has come", () => state.entry("A") !== undefined);
    for (const tank of "ABA") await plexus.transmit(SetPoint, { tank, celsius: 99 });
    await expect(plexus.flush()).rejects.toThrow("refused");
    expect([...state.entries()]).toMatchObject([{ value: { celsius: 12 }, isStale: false }]);
  });

  test("a denied durable value turns stale, and stays on disk", async () => {
    const Durable = new Neuron("SetPoint", new Namespace("dev.brewery"), jsonCodec(), {
      keep: "tank",
      durable: true,
    });
    const [url, folder] = [`${await startBroker()}${confirmed}`, temporaryFolder()];
    const ganglia = [await openGanglion(url, { user: "display", password: "test" })];
    const plexus = new Plexus({ ganglia, store: fileStore(folder) });
    onTestFinished(() => plexus.close());
    plexus.on("incident", () => {});
    await plexus.transmit(Durable, { tank: "A", celsius: 99 });
    await expect(plexus.flush()).rejects.toThrow("refused");
    expect(plexus.state(Durable).entry("A").stale?.reason).toBe("marked");
    await plexus.close();
    const next = new Plexus({ store: fileStore(folder) });
    onTestFinished(() => next.close());
    expect(next.state(Durable).entry("A").value.celsius).toBe(99);
  });

  test("a reader's stored value is stale also after its restart", async () => {
    const [url, folder] = [await startBroker(), temporaryFolder()];
    const Limit = new Neuron("SetPoint", SetPoint.namespace, SetPoint.codec, {
      keep: "tank",
      durable: true,
    });
    for (const isFirstRun of [true, false]) {
      const plexus = new Plexus({
        ganglia: [await openGanglion(url, { user: "display", password: "test" })],
        store: fileStore(folder),
      });
      plexus.on("incident", () => {});
      const state = plexus.state(Limit);
      if (isFirstRun) await plexus.transmit(Limit, { tank: "A", celsius: 99 });
      await expect.poll(() => state.entry("A")).toMatchObject({ isStale: true });
      await plexus.close();
    }
  });

  test("a snapshot on a subject that a reader may publish is ignored, and reported", async () => {
    const url = await startBroker();
    const [chiller, display] = [await join(url, "plant"), await join(url, "display")];
    // The reader's own messages take the subjects that its login permits.
    const medium = name === "MQTT" ? MqttConnection : NatsLink;
    for (const method of name === "MQTT" ? ["publish", "publishConfirmed"] : ["publishUncounted"]) {
      const publish = medium.prototype[method];
      vi.spyOn(medium.prototype, method).mockImplementation(function (subject, ...rest) {
        return publish.call(this, subject.replace(/\$values./, ""), ...rest);
      });
    }
    vi.spyOn(BrokeredControl.prototype, "messageRefused").mockImplementation(() => {});
    await display.plexus.transmit(SetPoint, { tank: "A", celsius: 99 });
    const state = chiller.plexus.state(SetPoint);
    await expect.poll(() => chiller.incidents).toMatchObject([{ kind: "peer-refused" }]);
    await state.ready;
    expect(state.size).toBe(0);
  });
});

test("NATS refuses a password file that others can read", async () => {
  const path = `${temporaryFolder()}/password`;
  writeFileSync(path, "test");
  chmodSync(path, 0o644);
  const opening = openGanglion(`${await brokers.NATS()}?user=dial&passwordFile=${path}`);
  await expect(opening).rejects.toThrow("other users can access the password file");
});

describe("with all control subjects, on NATS", () => {
  const control = `"$plexo.${SetPoint.name}.>"`;
  const usersWith = (permissions: string) => `authorization { users: [
    { user: plant, password: test }, { user: guest, password: test, permissions: { ${permissions} } }
  ] }`;

  test("a refused value reaches nobody, also after a reconnect, until the user may publish", async () => {
    const server = await startServer({ configuration: usersWith(`publish: [${control}]`) });
    const url = `nats://${server.address}`;
    const [chiller, guest] = [await join(url, "plant"), await join(url, "guest")];
    const running = chiller.plexus.state(SetPoint);
    await running.ready;
    await guest.plexus.transmit(SetPoint, { tank: "A", celsius: 99 });
    await expect(guest.plexus.flush()).rejects.toThrow("refused");
    await server.stop();
    await server.restart();
    await guest.plexus.ready(SetPoint);
    await sleep(3_000);
    const late = (await join(url, "plant")).plexus.state(SetPoint);
    await late.ready;
    expect([running.entry("A")?.value, late.entry("A")?.value]).toEqual([undefined, undefined]);

    server.configure(usersWith(`publish: [${control}, "${SetPoint.name}"]`));
    await server.reload();
    await guest.plexus.transmit(SetPoint, { tank: "A", celsius: 12 });
    await guest.plexus.flush();
    const last = (await join(url, "plant")).plexus.state(SetPoint);
    await until("the snapshot has come", () => last.entry("A")?.value.celsius === 12);
  });

  test("values from before a permission was revoked are not dropped", async () => {
    const server = await startServer({ configuration: usersWith('publish: [">"]') });
    const { plexus } = await join(`nats://${server.address}`, "guest");
    await plexus.transmit(SetPoint, { tank: "A", celsius: 12 });
    await plexus.flush();
    server.configure(usersWith(`publish: [${control}]`));
    await server.reload();
    for (const tank of "BBC") await plexus.transmit(SetPoint, { tank, celsius: 99 });
    await expect(plexus.flush()).rejects.toThrow("refused");
    expect([...plexus.state(SetPoint).entries()]).toMatchObject([{ key: "A" }]);
  });

  test("the first snapshot of a reader that publishes does not overtake the refusal", async () => {
    const server = await startServer({ configuration: usersWith(`publish: [${control}]`) });
    const url = `nats://${server.address}`;
    const [chiller, office] = [await join(url, "plant"), await join(url, "plant")];
    const state = chiller.plexus.state(SetPoint);
    const guests = await Promise.all(Array.from({ length: 20 }, () => join(url, "guest")));
    await Promise.all(guests.map(({ plexus }) => plexus.state(SetPoint).ready));
    const changed = [];
    state.on("change", ({ key }) => changed.push(key));
    for (const { plexus } of guests) {
      await plexus.transmit(SetPoint, { tank: "A", celsius: 99 });
      await until("it is refused", () => plexus.state(SetPoint).entry("A") === undefined);
    }
    await office.plexus.transmit(SetPoint, { tank: "B", celsius: 12 });
    await until("a later value has arrived", () => changed.includes("B"));
    expect(changed).not.toContain("A");
  });

  test("an incident names the control subjects that a sensor lacks", async () => {
    const server = await startServer({
      configuration: usersWith('publish: ["dev.>"], subscribe: ["dev.>"]'),
    });
    const { plexus, incidents } = await join(`nats://${server.address}`, "guest");
    await plexus.transmit(SetPoint, { tank: "A", celsius: 12 });
    await until("both are reported", () => incidents.length === 2);
    expect(
      incidents
        .map(({ message }) => String(message).split(",")[0])
        .sort((a, b) => String(a).localeCompare(b)),
    ).toEqual([
      `the NATS server does not let this client publish to $plexo.${SetPoint.name}.$values.*`,
      `the NATS server does not let this client subscribe to $plexo.${SetPoint.name}.*`,
    ]);
  });
});
