/** What the read token of `plexo serve` gets of a plain MQTT client's requests. */
import { test } from "vitest";
import {
  expectKeptTypeTakesRequests,
  expectRequestsWithheld,
} from "../../support/console/plain-requests.ts";
import { startMosquitto } from "./broker.ts";
import { plainClient } from "./clients.ts";

test.each([
  ["no route gives the read token a plain client's request", expectRequestsWithheld],
  [
    "a type that a program keeps takes a message with a response topic",
    expectKeptTypeTakesRequests,
  ],
])("%s", { timeout: 120_000 }, async (_, expectResult) => {
  const { url } = await startMosquitto();
  const { client } = await plainClient(url);
  const properties = { responseTopic: "replies/plain" };
  await expectResult(url, (topic, payload) =>
    client.publishAsync(topic.replaceAll(".", "/"), payload, { qos: 1, properties }),
  );
});
