// @module-tag long
/** Keys that change after messages have arrived: `plexo why` must name them, and not report "ok". */
import { generateCurveKeys } from "plexo/curve";
import { expect, test } from "vitest";
import { freePort } from "../../../../test/support/free-port.ts";
import { useSimulatedHost } from "../../../../test/support/simulated/host.ts";
import { topic } from "../../../../test/support/why/network.ts";
import { expectFailure, expectOk, keyFile, start } from "../../../../test/support/why/planted.ts";
import { Scene } from "../../../../test/support/why/scene.ts";

useSimulatedHost();

/** A pair with CURVE. `cellar` restarts with the keys that `change` returns, or without any. */
const withCurve = (change) => async (scene) => {
  const [server, client] = [generateCurveKeys(), generateCurveKeys()];
  const curve = ({ publicKey, secretKey }, peer) => {
    return `curve=${keyFile(scene, `public-key ${publicKey}`, `secret-key ${secretKey}`, peer)}`;
  };
  const pair = `pair://127.0.0.1:${await freePort()}`;
  const bind = (keys) => {
    const query = keys ? `&${curve(keys.server, `client ${keys.client.publicKey}`)}` : "";
    return start(scene, "cellar", `${pair}?bind${query}`);
  };
  const cellar = await bind({ server, client });
  const url = `${pair}?${curve(client, `server ${server.publicKey}`)}`;
  await start(scene, "office", url);
  const plant = async () => {
    await cellar.plexus.close();
    await bind(change({ server, client }));
  };
  return { urls: [url], plant };
};

/** Encrypted multicast. The program `name` restarts with another key, or without one. */
const withGroupKey = (name, newKey) => async (scene) => {
  const group = `multicast://239.255.0.0/16:${await freePort()}?interface=127.0.0.1`;
  const urlOf = (key) => (key ? `${group}&key=${keyFile(scene, key.repeat(32))}` : group);
  const url = urlOf("07");
  const programs = {
    cellar: await start(scene, "cellar", url),
    office: await start(scene, "office", url),
  };
  const plant = async () => {
    await programs[name].plexus.close();
    await start(scene, name, urlOf(newKey));
  };
  return { urls: [url], plant };
};

const failures = {
  "the CURVE server gets new keys": [
    withCurve((keys) => ({ ...keys, server: generateCurveKeys() })),
    /^wrong connection: .*before its WELCOME.*public key/,
  ],
  "the CURVE server revokes the client's key": [
    withCurve((keys) => ({ ...keys, client: generateCurveKeys() })),
    /^wrong connection: .*refused the connection.*key/,
  ],
  "the server stops using CURVE": [withCurve(() => {}), /^wrong connection: .*NULL/],
  ...Object.fromEntries(
    ["cellar", "office"].flatMap((name) => [
      [
        `${name} gets another multicast key`,
        [withGroupKey(name, "08"), /^wrong connection: .*group key/],
      ],
      [
        `${name} loses its multicast key`,
        [withGroupKey(name), /^wrong connection: .*not encrypted/],
      ],
    ]),
  ),
};

for (const [name, [setUp, wanted]] of Object.entries(failures)) {
  test(`after success, ${name}`, async (context) => {
    const { urls, plant } = await setUp(new Scene(context));
    await expectOk(context, urls);
    await plant();
    await expectFailure(context, urls, wanted);
  });
}

test("after one message, the sender gets another multicast key", async (context) => {
  const scene = new Scene(context);
  const group = `multicast://239.255.0.0/16:${await freePort()}?interface=127.0.0.1`;
  const [url, other] = ["07", "08"].map((key) => `${group}&key=${keyFile(scene, key.repeat(32))}`);
  const { plexus: office } = await start(scene, "office", url);
  const { plexus: cellar } = await scene.open("cellar", [url]);
  await cellar.ready(topic);
  await cellar.transmit(scene.neuron("Temperature"), 11);
  await expect.poll(() => office.statsOf(topic).received).toBeGreaterThan(0);
  await cellar.close();
  await start(scene, "cellar", other);
  await expectFailure(context, [url], /^wrong connection: .*group key/);
});
