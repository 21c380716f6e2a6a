/** A transport that joins in the same event-loop tick counts, as if it had been there before. */
import { Neuron, openGanglion, Plexus, Question, stringCodec } from "plexo";
import { expect, onTestFinished, test } from "vitest";
import { freePort } from "../../support/free-port.ts";
import { paceClock } from "../../support/paced-clock.ts";

const Mode = new Neuron("Mode", "dev.brewery", stringCodec, { keep: true });
const Greet = new Question(
  new Neuron("Greet", "dev.brewery", stringCodec),
  new Neuron("Greeting", "dev.brewery", stringCodec),
);

async function start() {
  paceClock();
  const url = `pair://127.0.0.1:${await freePort()}`;
  const [remote, local] = [await Plexus.open(`${url}?bind`), new Plexus()];
  onTestFinished(async () => {
    await Promise.all([local, remote].map((each) => each.close({ lingerMs: 0 })));
  });
  await remote.transmit(Mode, "heat");
  await remote.answer(Greet, (name) => `hello, ${name}`).ready;
  return { local, ganglion: await openGanglion(url) };
}

test("a state is ready only with the values behind it", async () => {
  const { local, ganglion } = await start();
  const state = local.state(Mode);
  local.infuse(ganglion);
  expect([await state.ready, state.fresh()]).toMatchObject([{ isComplete: true }, "heat"]);
});

test("a request reaches the responder behind it", async () => {
  const { local, ganglion } = await start();
  const reply = local.ask(Greet, "A");
  local.infuse(ganglion);
  expect(await reply).toBe("hello, A");
});
