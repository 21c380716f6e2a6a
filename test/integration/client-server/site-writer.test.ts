/** `transmit` and `withdraw` of a `ClientServer` with a file store. */
import { ClosedError, CodecError, Neuron, UsageError } from "plexo";
import { jsonCodec } from "plexo/json";
import { fileStore } from "plexo/store";
import { expect, test } from "vitest";
import * as z from "zod";
import { makeLatch } from "../../../src/util/waiting/latch.ts";
import { makeFolder } from "../../support/console/running-serve.ts";
import { namespace } from "../../support/neurons.ts";
import { quietPlexus } from "../../support/wired.ts";
import { SetTarget, serve, Temperature, visit } from "../client/site.ts";

function targetIn(unit: string, name = "Target") {
  const codec = jsonCodec(
    z.object({ tank: z.string(), celsius: z.number().max(30).meta({ unit }) }),
  );
  return new Neuron(name, namespace, codec, { keep: "tank", durable: true });
}

const Target = targetIn("°C");
const Mode = new Neuron("Mode", namespace, jsonCodec<string>(), { keep: true, durable: true });
const Ignored = targetIn("°C", "Ignored");
const value = { tank: "A", celsius: 12 };

function start(directory = makeFolder()("store")) {
  const options = { types: [Target, Mode, Temperature, Ignored], ignored: [Ignored.name] };
  return serve(options, quietPlexus({ store: fileStore(directory) }));
}

test("settings survive a restart, and can be deleted afterwards", async () => {
  const directory = makeFolder()("store");
  const first = await start(directory);
  await first.clients.transmit(Target, value);
  await first.clients.transmit(Target, { ...value, tank: "B" });
  await first.clients.transmit(Mode, "eco");
  await first.plexus.close();

  const second = await start(directory);
  expect(await second.clients.withdraw(Target, "B")).toBe(true);
  expect(await second.clients.withdraw(Target, "B")).toBe(false);
  expect(await second.clients.withdraw(Mode)).toBe(true);
  await second.plexus.close();

  const { client } = await visit(await start(directory));
  const [targets, mode] = [client.state(Target), client.state(Mode)];
  await Promise.all([targets.ready, mode.ready]);
  expect([...targets.entries(), ...mode.entries()]).toMatchObject([{ value, isStale: false }]);
});

test("a refused call rejects with a public error, and changes nothing", async () => {
  const { clients, plexus } = await start();
  const storeless = (await serve({ types: [Target] })).clients;
  await clients.transmit(Target, value);
  const other = { tank: "A", celsius: 20 };
  for (const [call, errorClass, text] of [
    [() => clients.transmit(Temperature, other), UsageError, "is not durable"],
    [() => clients.withdraw(Temperature, "A"), UsageError, "use plexus.withdraw"],
    [() => clients.transmit(targetIn("°C", "Other"), other), UsageError, "the option types"],
    [() => clients.transmit(Ignored, other), UsageError, "excludes it"],
    [() => clients.transmit(Target.name as never, other), UsageError, "a Neuron"],
    [() => clients.withdraw(Target), UsageError, "needs a key"],
    [() => clients.withdraw(Mode, "A"), UsageError, "no keys"],
    [() => clients.transmit(Target, { tank: "A", celsius: 99 }), CodecError, "celsius"],
    [() => clients.transmit(targetIn("°F"), other), CodecError, "another schema"],
    [() => storeless.transmit(Target, other), UsageError, "has no store"],
    [() => storeless.withdraw(Target, "A"), UsageError, "has no store"],
    [() => clients.close().then(() => clients.transmit(Target, other)), ClosedError, "closed"],
  ] as const) {
    const result = call();
    await expect(result).rejects.toThrow(text);
    await expect(result).rejects.toThrow(errorClass);
  }
  expect(plexus.state(Target).entry("A")?.value).toEqual(value);
});

test("a running handler writes after the clients have left, until its plexus stops sending", async () => {
  const directory = makeFolder()("store");
  const site = await start(directory);
  const { clients, plexus } = site;
  await clients.transmit(Mode, "eco");
  const started = makeLatch();
  await plexus.answer(SetTarget, async (target) => {
    started.open();
    await expect.poll(() => clients.clients.length).toBe(0);
    await clients.close();
    await clients.transmit(Target, target);
    return `${await clients.withdraw(Mode)}`;
  }).ready;
  await visit(site);
  const reply = plexus.ask(SetTarget, value, { timeoutMs: 60_000 });
  await started.opened;
  await plexus.close({ lingerMs: 60_000 });
  expect(await reply).toBe("true");
  await expect(clients.transmit(Target, value)).rejects.toThrow("the client server is closed");

  const { client } = await visit(await start(directory));
  const [targets, mode] = [client.state(Target), client.state(Mode)];
  await Promise.all([targets.ready, mode.ready]);
  expect([...targets.entries(), ...mode.entries()]).toMatchObject([{ value, isStale: false }]);
});
