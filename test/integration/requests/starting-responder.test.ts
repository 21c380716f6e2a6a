/** A connected responder whose offer waits for its subscription. */
import { expect, onTestFinished, test } from "vitest";
import { NatsGanglion } from "../../../src/brokers/nats/index.ts";
import { stringCodec } from "../../../src/codec/string.ts";
import { Neuron } from "../../../src/core/neuron.ts";
import { Question } from "../../../src/core/question.ts";
import { MeshGanglion } from "../../../src/ganglion/mesh/index.ts";
import { freePort } from "../../support/free-port.ts";
import { openPlexus } from "../../support/joined.ts";
import { ownMesh } from "../../support/mesh-world.ts";
import { namespace } from "../../support/neurons.ts";

const questionOf = (name) =>
  new Question(
    new Neuron(name, namespace, stringCodec),
    new Neuron("Echo", namespace, stringCodec),
  );
const Echo = questionOf("Text");

/** Each offer of the responder waits two seconds for a server that is down. */
async function open() {
  const options = ownMesh();
  const down = new NatsGanglion({
    servers: [`127.0.0.1:${await freePort()}`],
    waitForServer: true,
  });
  const responder = openPlexus({ ganglia: [new MeshGanglion(options), down] });
  responder.on("incident", () => {});
  onTestFinished(() => responder.close({ lingerMs: 0 }));
  return { responder, requester: openPlexus({ ganglia: [new MeshGanglion(options)] }) };
}

async function all(answers) {
  const found = [];
  for await (const answer of answers) found.push(answer);
  return found;
}

test("ask and askAll wait for it", async () => {
  const { responder, requester } = await open();
  responder.answer(Echo, (text) => text);
  const replies = [requester.ask(Echo, "one"), all(requester.askAll(Echo, "all"))];
  expect(await Promise.all(replies)).toMatchObject(["one", [{ value: "all" }]]);
});

test("so does a requester that has too many types to list them", async () => {
  const { responder, requester } = await open();
  responder.answer(Echo, (text) => text);
  for (let index = 0; index < 100; index++)
    requester.ask(questionOf(`T${index}`), "other").catch(() => {});
  expect(await requester.ask(Echo, "one")).toBe("one");
});

test("the requests of other types do not wait for it", async () => {
  const { responder, requester } = await open();
  let count = 0;
  const answerNext = () => responder.answer(questionOf(`T${count++}`), (text) => text);
  answerNext();
  const timer = setInterval(answerNext, 200);
  onTestFinished(() => clearInterval(timer));
  // Otherwise the search would last ten seconds.
  const signal = AbortSignal.timeout(9_000);
  const asking = requester.ask(Echo, "one", { timeoutMs: 30_000, signal });
  await expect(asking).rejects.toMatchObject({ reason: "nobody" });
});
