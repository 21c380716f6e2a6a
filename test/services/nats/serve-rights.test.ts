/** What the read token of `plexo serve` gets of a plain NATS client's requests, and of dead letters. */
import { connect } from "@nats-io/transport-node";
import { openGanglion, PermanentError } from "plexo";
import { expect, onTestFinished, test } from "vitest";
import {
  amounts,
  kindsIn,
  kindsOf,
  onEachRoute,
  onEachSubscription,
  Price,
  routesOf,
  subscribe,
} from "../../support/console/message-routes.ts";
import {
  expectKeptTypeTakesRequests,
  expectRequestsWithheld,
} from "../../support/console/plain-requests.ts";
import { makeFolder, startServe } from "../../support/console/running-serve.ts";
import { quietPlexus } from "../../support/wired.ts";
import { startServer } from "./server.ts";

test.each([
  ["no route gives the read token a plain client's request", expectRequestsWithheld],
  ["a type that a program keeps takes a message with a reply subject", expectKeptTypeTakesRequests],
])("%s", { timeout: 120_000 }, async (_, expectResult) => {
  const { address } = await startServer();
  const client = await connect({ servers: address });
  onTestFinished(() => client.close());
  await expectResult(`nats://${address}`, async (topic, payload) => {
    client.publish(topic, payload, { reply: "_INBOX.plain" });
    await client.flush();
  });
});

test("a server without the stream gives the read token the readings that are published to it", {
  timeout: 120_000,
}, async () => {
  const { address } = await startServer({ jetstream: true });
  const path = makeFolder();
  const served = await startServe([`nats://${address}`, "--read-token-file", path("read")]);
  const reader = await subscribe(served.reader);
  const sensor = quietPlexus({ ganglia: [await openGanglion(`nats://${address}?stream=SHOP`)] });
  await expect
    .poll(async () => {
      await sensor.transmit(Price.answered, { amount: amounts.reading });
      return Object.values(reader).map(kindsIn);
    })
    .toEqual(onEachSubscription(["reading"]));
});

test("the cause of a dead letter stays on the broker", { timeout: 120_000 }, async () => {
  const { address } = await startServer({ jetstream: true });
  const url = `nats://${address}?stream=SHOP`;
  const path = makeFolder();
  const worker = quietPlexus({ ganglia: [await openGanglion(`${url}&service=billing`)] });
  await worker.react(Price.answered, () => {
    throw new PermanentError(`the query has failed for ${amounts.reply}`);
  }).ready;
  const served = await startServe([
    url,
    "--read-token-file",
    path("read"),
    "--log",
    path("log.mcap"),
    "--max-size",
    "1GB",
  ]);
  const causes: unknown[] = [];
  const operator = quietPlexus({ ganglia: [await openGanglion(url)] });
  await operator.reactRaw("dead-letter.>", (_, { delivery }) => void causes.push(delivery?.cause))
    .ready;
  const topic = `dead-letter.SHOP.${Price.answered.name}`;
  const messages = () =>
    served.reader.call("messages", { topic, limit: 1 }).then(JSON.stringify, String);
  await expect
    .poll(async () => {
      await operator.transmit(Price.answered, { amount: amounts.reading }, { confirm: true });
      return [kindsIn(causes.join()), kindsIn(await messages())];
    })
    .toEqual([["reply"], ["reading"]]);
  const { withCalls, others } = routesOf(served.reader, path, [{ name: topic }, Price.answered]);
  const routes = { ...withCalls, ...others };
  expect(await kindsOf(routes)).toEqual(onEachRoute(routes, expect.toBeOneOf([[], ["reading"]])));
});
