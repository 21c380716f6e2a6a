/** `plexo console` over each transport that needs no other server. */
import { expect, test } from "vitest";
import {
  expectFullUse,
  level,
  startBrewery,
  troublesOf,
  valve,
} from "../../support/console/brewery.ts";
import { openNetwork, startProgram } from "../../support/console/network.ts";
import { startConsole } from "../../support/console/running-console.ts";
import { freePort } from "../../support/free-port.ts";
import { serve } from "../websocket/site.ts";

test("multicast, from PLEXO_VIA", async () => {
  const { via, program } = await openNetwork();
  await expectFullUse(await startConsole([], { env: { PLEXO_VIA: via } }), await program("cellar"));
});

test("a pair, by the URL of the program that listens", async () => {
  const via = `pair://127.0.0.1:${await freePort()}?bind`;
  const cellar = await startProgram("cellar", via);
  await expectFullUse(await startConsole(["--via", via]), cellar);
});

test("a WebSocket server", async () => {
  const { url } = (await serve()).ganglion;
  await expectFullUse(await startConsole(["--via", url]), await startProgram("cellar", url));
});

test("pub/sub shows the values, and says why it cannot send", async () => {
  const via = `pubsub://127.0.0.1:${await freePort()}`;
  const brewery = await startBrewery(await startProgram("cellar", via));
  const server = await startConsole(["--via", via]);
  await brewery.seenBy(server);
  expect((await server.call("status", {})).readOnlyReason).toContain("only subscribes");
  const sending = server.call("send", { topic: valve.name, json: '{"percent":1}' });
  await expect(sending).rejects.toThrow("only subscribes");
});

test("with two transports it sees and commands both, and forwards nothing", async () => {
  const [first, second] = await Promise.all([openNetwork(), openNetwork()]);
  const server = await startConsole(["--via", first.via, "--via", second.via]);
  const [office, cellar] = await Promise.all([first.program("office"), second.program("cellar")]);
  const levels: number[] = [];
  office.react(level, (value) => void levels.push(value));
  await expect.poll(() => server.call("type", { topic: level.name })).not.toBeNull();
  await expectFullUse(server, cellar);
  const { places, urls } = await server.call("status", {});
  expect([places.length, urls]).toEqual([2, [first.via, second.via]]);
  await cellar.transmit(level, 8);
  await expect
    .poll(() => server.call("values", { topic: level.name, limit: 1 }))
    .toMatchObject({ entries: [{ content: { json: "8" } }] });
  // A forwarded message would have arrived before this one.
  const { warnings } = await server.call("send", { topic: level.name, json: "9" });
  expect(warnings).toEqual([expect.stringContaining("only through the first transport")]);
  await expect.poll(() => levels).toEqual([9]);
});

test.each([
  ["pair://ADDRESS", "pair://ADDRESS?bind"],
  ["pubsub://?peers=ADDRESS", "pubsub://ADDRESS"],
])("%s is a trouble while its peer is away", async (own, peers) => {
  const address = `127.0.0.1:${await freePort()}`;
  const server = await startConsole(["--via", own.replace("ADDRESS", address)]);
  await expect.poll(() => troublesOf(server)).toEqual([expect.stringContaining(address)]);
  const peer = await startProgram("cellar", peers.replace("ADDRESS", address));
  await expect.poll(() => troublesOf(server)).toEqual([]);
  await peer.close();
  await expect.poll(() => troublesOf(server)).toHaveLength(1);
});

test("a WebSocket server is a trouble while it is away", async () => {
  const via = `ws://127.0.0.1:${await freePort()}`;
  const first = await startProgram("site", `${via}?bind`);
  const server = await startConsole(["--via", via]);
  await first.close();
  await expect.poll(() => troublesOf(server)).toHaveLength(1);
  await startProgram("site", `${via}?bind`);
  await expect.poll(() => troublesOf(server)).toEqual([]);
});
