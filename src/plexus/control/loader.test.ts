import { expect, test } from "vitest";
import { ControlLoader } from "./loader.ts";

test.each([
  ["number", 1, 10_000],
  ["size", 2 ** 24, 4],
])("the %s of messages that wait for the code is limited", async (_, size, countMax) => {
  const incidents = [];
  const host = {
    plexus: { name: "cellar" },
    report: (incident) => incidents.push(incident),
    checkOpen: () => {},
    isClosing: () => false,
    ganglia: () => [],
  };
  const peers = [];
  const receive = (_message, _from, peer) => void peers.push(Number(peer));
  const services = { router: { setGanglia: () => {} }, receive };
  const loader = new ControlLoader(
    host,
    async () => ({}),
    () => services,
  );
  const message = new Uint8Array(size);
  for (let index = 0; index < countMax + 2; index++)
    void loader.receive(message, undefined, `${index}`);
  await loader.load();
  expect(peers).toEqual(Array.from({ length: countMax }, (_each, index) => index));
  const dropped = { kind: "dropped", reason: "queue-full" };
  expect(incidents).toMatchObject([dropped, dropped]);
});
