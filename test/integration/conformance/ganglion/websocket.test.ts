/** WebSocketGanglion and WebSocketServerGanglion pass the ganglion suite. */
import { expect, test } from "vitest";
import { webSocketGanglia } from "../../../support/conformance/subjects/ganglia.ts";
import { testGanglia } from "../../../support/ganglion-suite.ts";
import { collect, Reading, serve, until, visit } from "../../websocket/site.ts";

testGanglia(webSocketGanglia);

test("a message between two clients keeps its id, and has two hops", async () => {
  const server = await serve();
  const [sender, receiver] = [await visit(server, { headers: {} }), await visit(server)];
  const ids = [server, receiver].map(({ plexus }) => {
    const seen: unknown[] = [];
    return { seen, ready: plexus.react(Reading, (_, { id }) => void seen.push(id)).ready };
  });
  for (const { ready } of ids) await ready;
  await sender.plexus.transmit(Reading, 1);
  await until(() =>
    expect(ids.map(({ seen }) => seen)).toMatchObject([[{ hops: 1 }], [{ hops: 2 }]]),
  );
  const [atServer, atReceiver] = ids.map(({ seen }) => seen[0] as object);
  expect(atReceiver).toEqual({ ...atServer, hops: 2 });
});

test("the only receiver that a client counts is its server", async () => {
  const server = await serve();
  const { ganglion } = await visit(server);
  await expect(ganglion.ready(Reading, { receivers: 1 })).resolves.toBeUndefined();
  await collect(await visit(server), Reading);
  await expect(ganglion.ready(Reading, { receivers: 2 })).rejects.toThrow(/receivers/);
});
