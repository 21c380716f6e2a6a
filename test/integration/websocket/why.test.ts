/** `plexo why` knows that a WebSocket server relays between its clients. */
import { describe, expect, onTestFinished, test } from "vitest";
import { PubSubGanglion } from "../../../src/ganglion/pubsub/index.ts";
import type { Plexus } from "../../../src/plexus/plexus.ts";
import { linesOf, TestShell } from "../../support/cli/shell.ts";
import { quietPlexus } from "../../support/wired.ts";
import { collect, Double, origin, Reading, type Server, serve, until, visit } from "./site.ts";

function keepSending(plexus: Plexus): void {
  const timer = setInterval(() => void plexus.transmit(Reading, 1), 50);
  onTestFinished(() => clearInterval(timer));
}

/** The findings that are neither `ok` nor a note. A pause of this process can add one, so tests poll. */
async function suspicions({ ganglion }: Server, topic = Reading.name) {
  const { stdout, stderr } = await new TestShell().run(
    "why",
    topic,
    "--json",
    "--via",
    ganglion.url,
  );
  expect(stderr).toBe("");
  return linesOf(stdout).filter(({ state }) => state !== "ok" && state !== "note");
}

describe.each([
  ["pages", { headers: { origin } }],
  ["trusted clients", { headers: {} }],
])("between %s", (_, options) => {
  test("a server that does not know the type is not suspected", async () => {
    const server = await serve();
    const [sender, listener] = [await visit(server, options), await visit(server, options)];
    const readings = await collect(listener, Reading);
    keepSending(sender.plexus);
    await until(() => expect(readings).not.toEqual([]));
    await expect.poll(() => suspicions(server)).toEqual([]);
  });

  test("nor is it for requests", async () => {
    const server = await serve();
    const [requester, responder] = [await visit(server, options), await visit(server, options)];
    await responder.plexus.answer(Double, (value) => 2 * value).ready;
    await expect.poll(() => requester.plexus.ask(Double, 1, { timeoutMs: 30_000 })).toBe(2);
    await expect.poll(() => suspicions(server, Double.asked.name)).toEqual([]);
  });

  test("the server does not count as a listener", async () => {
    const server = await serve();
    keepSending((await visit(server, options)).plexus);
    await expect
      .poll(async () => (await suspicions(server))[0])
      .toMatchObject({ cause: "nobody-listens", state: "wrong" });
  });
});

test("a server that does not forward a type to its other transport is named", async () => {
  const server = await serve();
  const bind = { host: "127.0.0.1", port: 0 };
  const [near, far] = [new PubSubGanglion({ bind }), new PubSubGanglion({ bind })];
  await Promise.all([near.opened, far.opened]);
  near.addPeer(far.address ?? bind);
  far.addPeer(near.address ?? bind);
  server.plexus.infuse(near);
  await collect({ plexus: quietPlexus({ name: "logger", ganglia: [far] }) }, Reading);
  await until(() => expect([near.peerCount, far.peerCount]).toEqual([1, 1]));
  keepSending((await visit(server)).plexus);
  await expect
    .poll(() => suspicions(server))
    .toMatchObject([
      {
        cause: "bridge",
        text: expect.stringContaining("server is between them, but does not forward"),
      },
    ]);
});
