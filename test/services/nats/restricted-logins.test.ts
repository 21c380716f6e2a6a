/** A program gets and sends what its login permits, whatever else is denied. */
import { copyFileSync, readFileSync } from "node:fs";
import { connect as connectTls } from "node:tls";
import { bytesCodec, Neuron, openGanglion, Plexus, Question } from "plexo";
import { jsonCodec } from "plexo/json";
import { describe, expect, onTestFinished, test } from "vitest";
import { listenHttp } from "../../../src/server/http/listen.ts";
import { startServe } from "../../support/console/running-serve.ts";
import { permissionsOf } from "../../support/permissions.ts";
import { Relay } from "../../support/relay.ts";
import { StrictFront } from "../../support/strict-front.ts";
import { startMosquitto } from "../mqtt/broker.ts";
import { makeCertificates } from "./certificates.ts";
import { startServer } from "./server.ts";

const Alarm = new Neuron("Alarm", "dev.plant", jsonCodec());
const Level = new Neuron("Level", "dev.plant", jsonCodec(), { keep: true });
const Image = new Neuron("Image", "dev.camera", bytesCodec);

async function join(...urls) {
  const plexus = new Plexus({ ganglia: await Promise.all(urls.map((url) => openGanglion(url))) });
  const incidents = [];
  plexus.on("incident", ({ message }) => incidents.push(message));
  onTestFinished(() => plexus.close());
  return { plexus, incidents };
}

async function startFront(guest) {
  const broker = await startMosquitto();
  const front = await StrictFront.open(broker.port, () => guest);
  onTestFinished(() => front[Symbol.dispose]());
  return { owner: broker.url, guest: `${front.url}?user=guest`, front };
}

/** Each starts a broker on which the guest has these roles. */
const brokers = {
  async NATS(roles) {
    const permissions = permissionsOf("NATS", roles);
    const users = [{ user: "owner" }, { user: "guest", permissions }];
    const { address } = await startServer({
      configuration: `authorization { users: ${JSON.stringify(users)} }`,
    });
    return { owner: `nats://${address}?user=owner`, guest: `nats://${address}?user=guest` };
  },
  MQTT: (roles) => startFront(permissionsOf("MQTT", roles)),
};

describe.each(Object.entries(brokers))("on %s", (_, start) => {
  test.each(["before", "after"])(
    "a pattern that is refused %s a type hides none of it",
    async (order) => {
      const urls = await start({ reads: [Alarm.name] });
      const [owner, guest, seen] = [await join(urls.owner), await join(urls.guest), []];
      const all = () => guest.plexus.reactRaw(">", () => {}).ready.catch(({ message }) => message);
      const refusal = order === "before" ? all() : undefined;
      await guest.plexus.react(Alarm, (count) => void seen.push(count)).ready;
      expect(await (refusal ?? all())).toContain("does not let this client subscribe");
      for (const count of [1, 2, 3]) await owner.plexus.transmit(Alarm, count);
      await expect.poll(() => seen).toEqual([1, 2, 3]);
    },
  );

  test("a pattern asks only for the relevant topics", async () => {
    const urls = await start({ reads: ["dev.plant.*.*"] });
    const ganglion = await openGanglion(urls.guest, { relevant: ["dev.plant.*.*"] });
    const [owner, guest, seen] = [await join(urls.owner), await join(), []];
    guest.plexus.infuse(ganglion);
    await guest.plexus.reactRaw(">", (_bytes, { topic }) => void seen.push(topic)).ready;
    await owner.plexus.transmit(Alarm, 1);
    await expect.poll(() => seen).toEqual([Alarm.name]);
    expect(guest.incidents).toEqual([]);
  });

  test("state crosses a bridge with a login for its type, in both directions", async () => {
    const Mode = new Neuron("Mode", "dev.plant", jsonCodec(), { keep: true });
    const urls = await start({ reads: [Level.name, Mode.name], sends: [Mode.name] });
    const mesh = `mesh://${crypto.randomUUID().slice(0, 8)}?interface=127.0.0.1&port=0`;
    const [owner, far] = [await join(urls.owner), await join(mesh)];
    await owner.plexus.transmit(Level, 7);
    await far.plexus.transmit(Mode, "night");
    await startServe([urls.guest, mesh, "--topic", "dev.plant.Level.json", "--topic", Mode.name]);
    const [level, mode] = [far.plexus.state(Level), owner.plexus.state(Mode)];
    await expect.poll(() => [level.fresh(), mode.fresh()]).toEqual([7, "night"]);
  });

  test("a server whose wildcard is refused gets the announced types", async () => {
    const urls = await start({ reads: [Level.name] });
    const [served, { plexus }] = [await startServe([urls.guest]), await join(urls.owner)];
    await plexus.transmit(Image, Uint8Array.of(1));
    await expect.poll(() => served.json("/health")).toMatchObject({ isOk: false });
    await plexus.transmit(Level, 7);
    await expect
      .poll(() => served.json(`/state/${Level.name}`))
      .toMatchObject({ entries: [{ value: 7 }] });
    expect(await served.json("/health")).toMatchObject({ isOk: true });
    expect(String(served.command.stderr)).toContain("gets only the types that programs announce");
  });

  test("a server that may not have its --topic is not healthy", async () => {
    const urls = await start({ reads: [Level.name] });
    const served = await startServe([urls.guest, "--topic", "dev.>"]);
    const problem = async () => (await served.json("/health")).parts[0].problem;
    await expect.poll(problem).toMatch(/^the broker refuses dev\.>; allow the login/);
    expect((await served.request("/health")).status).toBe(503);
  });
});

test("a broker that disconnects at each denial does so once for each topic, and its reason is quoted", async () => {
  const urls = await startFront({ subscribe: ["dev/#"], publish: ["dev/plant/Level/json"] });
  const [owner, guest, seen] = [await join(urls.owner), await join(urls.guest), []];
  await guest.plexus.react(Alarm, (count) => void seen.push(count)).ready;
  const level = owner.plexus.state(Level);
  let count = 0;
  const round = async () => {
    count += 1;
    await guest.plexus.transmit(Image, Uint8Array.of(1));
    await guest.plexus.transmit(Level, count);
    await owner.plexus.transmit(Alarm, count);
    await new Promise((resolve) => setTimeout(resolve, 50));
    return level.entry()?.value === count && seen.at(-1) === count;
  };
  let goodCount = 0;
  await expect.poll(async () => (goodCount = (await round()) ? goodCount + 1 : 0)).toBe(20);
  // Two for the descriptions and the image, and two for the control subjects of the level.
  expect(urls.front.disconnectCount).toBeLessThanOrEqual(4);
  expect(guest.incidents).toContainEqual(expect.stringMatching(/0x87: "no plexo\/\$talk/));
  await expect(guest.plexus.flush()).rejects.toThrow("dev.camera.Image.bytes has been refused");
});

test.each([
  ["NATS", "nats", () => startServer()],
  ["MQTT", "mqtt", () => startMosquitto()],
])("on %s, state and requests work across an internet round trip", async (_, scheme, start) => {
  const [{ port }, relay] = [await start(), await Relay.open()];
  onTestFinished(() => relay.close());
  Object.assign(relay, { target: { host: "127.0.0.1", port }, delayMs: 80 });
  const url = `${scheme}://127.0.0.1:${relay.address.port}`;
  const Echo = new Question(Alarm, new Neuron("Echoed", "dev.plant", jsonCodec()));
  const { plexus: publisher } = await join(url);
  await publisher.transmit(Level, 7);
  await publisher.answer(Echo, (value) => value).ready;
  const level = (await join(url)).plexus.state(Level);
  await level.ready;
  expect(level.fresh()).toBe(7);
  expect(await (await join(url)).plexus.ask(Echo, 3)).toBe(3);
});

test("a reconnect that fails in the TLS handshake names the certificate, also in /health", async () => {
  using old = makeCertificates();
  using renewed = makeCertificates();
  const tlsOf = ({ addressed }) =>
    `tls { cert_file: "${addressed.certFile}", key_file: "${addressed.keyFile}", timeout: 30 }`;
  const server = await startServer({ configuration: tlsOf(old) });
  const url = `nats://${server.address}?ca=${old.caFile}`;
  const [{ incidents }, served] = [await join(url), await startServe([url])];
  await expect.poll(() => served.json("/health")).toMatchObject({ isOk: true });
  await server.stop();
  server.configure(tlsOf(renewed));
  await server.restart();
  await expect.poll(() => incidents).toContainEqual(expect.stringContaining("certificate"));
  await expect
    .poll(async () => (await served.json("/health")).parts[0].problem)
    .toContain("certificate");
});

test("an HTTPS server presents a replaced certificate, once its key is there too", async () => {
  using made = makeCertificates();
  const { certFile: cert, keyFile: key } = made.named;
  const { server, origin } = await listenHttp({ host: "127.0.0.1", port: 0, cert, key });
  onTestFinished(() => void server.close());
  const options = { port: Number(new URL(origin).port), ca: readFileSync(made.caFile) };
  const presented = () =>
    new Promise((resolve, reject) => {
      const socket = connectTls({ ...options, host: "127.0.0.1", checkServerIdentity: () => {} });
      socket.on("error", reject).on("secureConnect", () => {
        resolve(socket.getPeerCertificate().subject.CN);
        socket.destroy();
      });
    });
  copyFileSync(made.addressed.certFile, cert);
  expect(await presented()).toBe("named");
  copyFileSync(made.addressed.keyFile, key);
  expect(await presented()).toBe("addressed");
});
