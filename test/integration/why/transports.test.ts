/**
 * `plexo why` on real sockets. A pause of this process can change the verdict of one run, so each test
 * polls. The verdicts themselves are tested on a simulated host, in src/inspect/network/why/.
 */
import { once } from "node:events";
import { connect } from "node:net";
import { generateCurveKeys } from "plexo/curve";
import { test } from "vitest";
import { freePort } from "../../support/free-port.ts";
import { findingsOf, topic } from "../../support/why/network.ts";
import { expectFailure, expectOk, keyFile, patience, start } from "../../support/why/planted.ts";
import { anyPort, Scene } from "../../support/why/scene.ts";

const anyPair = "pair://127.0.0.1:0?bind";
const anyGroup = async () => `multicast://239.255.0.0/16:${await freePort()}?interface=127.0.0.1`;

/** Each starts `cellar`, and returns the URL that reaches it. */
const senders = {
  pair: async (scene) => `pair://${(await start(scene, "cellar", anyPair)).address}`,
  "pub/sub": async (scene) => (await start(scene, "cellar", anyPort)).url,
  multicast: async (scene) => {
    const url = await anyGroup();
    await start(scene, "cellar", url);
    return url;
  },
};

test.concurrent.for(Object.keys(senders))(
  "over %s, messages arrive until the listener unsubscribes",
  async (transport, context) => {
    const scene = new Scene(context);
    const url = await senders[transport](scene);
    const { plexus } = await scene.open("office", [url]);
    const subscription = plexus.react(scene.neuron("Temperature"), () => {});
    await expectOk(context, [url]);
    subscription.unsubscribe();
    await expectFailure(context, [url], /^wrong nobody-listens/);
  },
);

test.concurrent("nothing listens at the address", async (context) => {
  const url = `pair://127.0.0.1:${await freePort()}`;
  await expectFailure(context, [url], /^wrong connection: .*ECONNREFUSED/);
});

test.concurrent("another transport listens at the address", async (context) => {
  const { address } = await start(new Scene(context), "cellar", anyPort);
  await expectFailure(context, [`pair://${address}?bind`], /^wrong connection: .*(PUB|PAIR)/);
});

test.concurrent("a CURVE server does not know the client's key", async (context) => {
  const scene = new Scene(context);
  const curve = ({ publicKey, secretKey }, ...peers) => {
    return `curve=${keyFile(scene, `public-key ${publicKey}`, `secret-key ${secretKey}`, ...peers)}`;
  };
  const server = generateCurveKeys();
  const { address } = await start(scene, "cellar", `${anyPair}&${curve(server)}`);
  const url = `pair://${address}?${curve(generateCurveKeys(), `server ${server.publicKey}`)}`;
  await expectFailure(context, [url], /^wrong connection: .*refused the connection.*key/);
});

test.concurrent("the sender has another multicast key", async (context) => {
  const scene = new Scene(context);
  const group = await anyGroup();
  const [url, other] = ["07", "08"].map((key) => `${group}&key=${keyFile(scene, key.repeat(32))}`);
  await start(scene, "office", url);
  await start(scene, "cellar", other);
  await expectFailure(context, [url], /^wrong connection: .*group key/);
});

test.concurrent("a health check is not why nobody listens", async (context) => {
  const { expect } = context;
  const { plexus, ganglia, url } = await start(new Scene(context), "cellar", anyPort);
  const incident = new Promise((resolve) => {
    plexus.on("incident", (each) => each.kind === "connection-failed" && resolve(each));
  });
  await once(connect(ganglia[0].address.port, "127.0.0.1").end().resume(), "close");
  expect(await incident).toMatchObject({ code: "port-probe" });
  await expect
    .poll(() => findingsOf(topic, url), patience)
    .toMatchObject([{ cause: "nobody-listens", state: "wrong" }, { cause: "elsewhere" }]);
});
