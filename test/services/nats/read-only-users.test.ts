/** The permissions of docs/nats.md and docs/mqtt.md. */
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { jsonCodec } from "../../../src/codec/json.ts";
import { BrokeredControl } from "../../../src/ganglion/brokered/control-carrier.ts";
import { Namespace, Neuron, openGanglion, Plexus, Question } from "../../../src/index.ts";
import { fileStore } from "../../../src/store/index.ts";
import { until } from "../../../src/testing/until.ts";
import { jobOf } from "../../support/fleet.ts";
import { startMosquitto } from "../mqtt/broker.ts";
import { startServer } from "./server.ts";

const SetPoint = new Neuron("SetPoint", new Namespace("dev.brewery"), jsonCodec(), {
  keep: "tank",
});
const manual = readFileSync("docs/nats.md", "utf8") + readFileSync("docs/mqtt.md", "utf8");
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

describe.each(Object.entries(brokers))("with protectedState on %s", (name, startBroker) => {
  const confirmed = name === "MQTT" ? "?protectedState&qos=1" : "?protectedState";

  test("a reader sees a writer's value as fresh, early and late, without an incident", async () => {
    const url = `${await startBroker()}?protectedState`;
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

  test("a reader cannot change state, with or without the option, and a writer cannot read it", async () => {
    const plainUrl = await startBroker();
    const url = `${plainUrl}?protectedState`;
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
    // These programs serve a value although the broker has refused it.
    vi.spyOn(BrokeredControl.prototype, "messageRefused").mockImplementation(() => {});
    const forger = await join(plainUrl, "display");
    await forger.plexus.transmit(SetPoint, { tank: "A", celsius: 98 });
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

  test("a writer reports a reader that lacks the option", async () => {
    const url = await startBroker();
    const { plexus, incidents } = await join(`${url}?protectedState`, "dial");
    await plexus.transmit(SetPoint, { tank: "A", celsius: 12 });
    await (await join(`${url}?protectedState`, "display")).plexus.state(SetPoint).ready;
    (await join(url, "display")).plexus.state(SetPoint);
    await until("it is reported", () => incidents.length > 0);
    expect(incidents).toMatchObject([{ kind: "peer-refused" }]);
  });

  test("requests get their replies, but not from a responder without the option", async () => {
    const url = await startBroker();
    const [protectedJob, plainJob] = [jobOf(1), jobOf(2)];
    const [requester, responder] = [
      await join(`${url}?protectedState`, "plant"),
      await join(`${url}?protectedState`, "plant"),
    ];
    await responder.plexus.answer(protectedJob, () => "done").ready;
    await (await join(url, "plant")).plexus.answer(plainJob, () => "forged").ready;
    expect(await requester.plexus.ask(protectedJob, "")).toBe("done");
    const asking = requester.plexus.ask(plainJob, "", { timeoutMs: 2_000 });
    await expect(asking).rejects.toMatchObject({ reason: "timed-out" });
    await expect.poll(() => requester.incidents).toMatchObject([{ kind: "peer-refused" }]);
  });

  test("a program without the option is reported", async () => {
    const url = await startBroker();
    const reader = await join(`${url}?protectedState`, "plant");
    await reader.plexus.state(SetPoint).ready;
    await (await join(url, "plant")).plexus.transmit(SetPoint, { tank: "A", celsius: 12 });
    await until("it is reported", () => reader.incidents.length > 0);
    expect(reader.incidents).toMatchObject([
      {
        kind: "peer-refused",
        message: expect.stringContaining("without the option protectedState"),
      },
    ]);
  });
});

test("the MQTT ACL for requests lets them reach replicas", async () => {
  const users = { shop: "test", cellar: "test" };
  const url = `${(await startMosquitto({ users, acl: blockOf("user shop") })).url}?protectedState`;
  const neuronOf = (name: string) => new Neuron(name, new Namespace("dev.brewery"), jsonCodec());
  const Stock = new Question(neuronOf("Stock"), neuronOf("Level"));
  const [shop, ...cellars] = await Promise.all(
    ["shop", "cellar", "cellar"].map((user) => join(url, user)),
  );
  for (const { plexus } of cellars) await plexus.answer(Stock, (count) => count).ready;
  for (let count = 0; count < 20; count++) expect(await shop.plexus.ask(Stock, count)).toBe(count);
  expect([shop, ...cellars].flatMap(({ incidents }) => incidents)).toEqual([]);
});

test("NATS refuses a password file that others can read", async () => {
  const path = `${temporaryFolder()}/password`;
  writeFileSync(path, "test");
  chmodSync(path, 0o644);
  const opening = openGanglion(`${await brokers.NATS()}?user=dial&passwordFile=${path}`);
  await expect(opening).rejects.toThrow("other users can access the password file");
});

describe("without the option, on NATS", () => {
  const control = `"$plexo.${SetPoint.name}", "$plexo.${SetPoint.name}.*"`;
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
    const subjects = `to $plexo.${SetPoint.name} and $plexo.${SetPoint.name}.*`;
    const advice = "protectedState, set it here too; otherwise check that this client may";
    for (const action of ["publish", "subscribe"]) {
      expect(incidents.map(({ message }) => message)).toContainEqual(
        expect.stringContaining(`${advice} ${action} ${subjects}`),
      );
    }
  });
});
