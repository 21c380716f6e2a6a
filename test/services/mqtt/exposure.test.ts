/** What `plexo serve` and `plexo bridge` let an open broker learn of a network with a key. */
import { writeFileSync } from "node:fs";
import { Namespace, Neuron, NoAnswerError, openGanglion, Plexus, Question } from "plexo";
import { jsonCodec } from "plexo/json";
import { Reading } from "plexo/mqtt";
import { Network } from "plexo/network";
import { describe, expect, onTestFinished, test } from "vitest";
import * as z from "zod";
import { TestShell } from "../../support/cli/shell.ts";
import { openNetwork } from "../../support/console/network.ts";
import { makeFolder } from "../../support/console/running-serve.ts";
import { fetchAll, historyMs, idOf } from "../../support/history.ts";
import { startMosquitto } from "./broker.ts";
import { plainClient } from "./clients.ts";
import { startHouse } from "./house.ts";

function typesOf(path: string, field: string) {
  const namespace = new Namespace(path);
  const codec = jsonCodec(z.object({ [field]: z.string() }));
  return {
    State: new Neuron("State", namespace, codec, { keep: true, historyMs }),
    Asking: new Question(
      new Neuron("Request", namespace, codec),
      new Neuron("Reply", namespace, codec),
    ),
  };
}

const open = typesOf("dev.public", "text");
const closed = typesOf("dev.vault", "hiddenField");

async function join(name: string, url: string): Promise<Plexus> {
  const plexus = new Plexus({ name, ganglia: [await openGanglion(url)], lingerMs: 20 });
  plexus.on("incident", () => {});
  onTestFinished(() => plexus.close());
  return plexus;
}

async function keyedUrl(): Promise<string> {
  const file = makeFolder()("key");
  writeFileSync(file, "ab".repeat(32), { mode: 0o600 });
  return `${(await openNetwork()).via}&key=${file}`;
}

describe.each(["serve", "bridge"])("plexo %s", (command) => {
  function start(...args: readonly string[]) {
    const shell = new TestShell();
    const own = command === "serve" ? ["--port", "0", "--store", makeFolder()("store")] : [];
    const ended = shell.run(command, ...args, ...own);
    const end = () => {
      shell.interrupt();
      return ended;
    };
    onTestFinished(async () => void (await end()));
    return { ended, end };
  }

  test("does not start unless a topic is named", async () => {
    const { url } = await startMosquitto();
    const { exitCode, stderr } = await start(await keyedUrl(), url).ended;
    expect(exitCode).toBe(2);
    expect(stderr).toContain(`has a key, but ${url} is open; name the topics`);
  });

  test('--topic ">" names all topics', async () => {
    const [keyed, { url }] = [await keyedUrl(), await startMosquitto()];
    await (await join("vault", keyed)).transmit(closed.State, { hiddenField: "gold" });
    const { end } = start(keyed, url, "--topic", ">");
    const state = (await join("guest", url)).state(closed.State);
    await expect.poll(() => state.fresh()).toEqual({ hiddenField: "gold" });
    expect((await end()).stderr).not.toContain("carries only");
  });

  test("a URL that reads devices carries their topics, and no others", async () => {
    const [keyed, { broker, announce, retain }] = [await keyedUrl(), await startHouse()];
    await announce("sensor/tank", { stat_t: "tank", unit_of_meas: "°C" });
    await retain("tank", "11");
    const vault = await join("vault", keyed);
    await vault.transmit(closed.State, { hiddenField: "gold" });
    const { end } = start(keyed, `${broker.url}?discover`);
    const readings = vault.state(Reading);
    await expect.poll(() => readings.entry("sensor/tank")?.value.value).toBe(11);
    const state = (await join("guest", broker.url)).state(closed.State);
    await state.ready;
    expect(state.size).toBe(0);
    expect((await end()).stderr).toContain(`${broker.url} carries only plexo.devices.>;`);
  });

  test("nothing of other topics and their programs reaches the broker", async () => {
    const [keyed, { url }] = [await keyedUrl(), await startMosquitto()];
    const { client, packets } = await plainClient(url);
    await client.subscribeAsync("#");
    const captured = () =>
      packets.map(
        (each) => `${each.topic} ${JSON.stringify(each.properties)} ${String(each.payload)}`,
      );
    const [shop, vault] = [await join("shop", keyed), await join("hiddenProgram", keyed)];
    const requests: unknown[] = [];
    shop.answer(open.Asking, () => ({ text: "reply" }));
    vault.answer(closed.Asking, (request) => {
      requests.push(request);
      return { hiddenField: "hiddenReply" };
    });
    await shop.transmit(open.State, { text: "value" });
    await vault.transmit(closed.State, { hiddenField: "hiddenValue" });
    start(keyed, url, "--topic", "dev.public.>");

    const guest = await join("guest", url);
    const network = new Network(guest);
    const names = () => network.nodes.map(({ name }) => name);
    const state = guest.state(open.State);
    await expect.poll(() => state.fresh()).toEqual({ text: "value" });
    await expect.poll(() => network.type(open.State.name)?.schema?.text).toContain("text");
    await expect
      .poll(() => guest.ask(open.Asking, { text: "request" }).catch(String))
      .toEqual({ text: "reply" });
    const { sequences } = await fetchAll(guest, idOf(shop), { topic: open.State.name });
    expect(sequences).toEqual([0]);

    // The protected network uses its other topics, also from a program that the broker knows.
    await vault.transmit(closed.State, { hiddenField: "hiddenValue" });
    await shop.ask(closed.Asking, { hiddenField: "hiddenRequest" });
    const inside = shop.state(closed.State);
    await expect.poll(() => inside.size).toBe(1);
    await shop.transmit(open.State, { text: "later" });
    await expect.poll(() => captured().join()).toContain("later");
    const own = command === "serve" ? ["plexo serve", "plexo serve (store)"] : ["plexo bridge"];
    expect(names()).toEqual(["guest", ...own, "shop"]);
    expect(captured().filter((each) => /hidden|vault/.test(each))).toEqual([]);

    // A guest that knows the topics and the sender's id gets nothing either.
    const secret = guest.state(closed.State);
    await Promise.all([
      secret.ready,
      guest.transmit(closed.State, { hiddenField: "forged" }),
      expect(
        guest.ask(closed.Asking, { hiddenField: "forged" }, { timeoutMs: 1_000 }),
      ).rejects.toThrow(NoAnswerError),
      expect(fetchAll(guest, idOf(vault), { topic: closed.State.name })).rejects.toThrow(
        NoAnswerError,
      ),
    ]);
    expect(requests).toEqual([{ hiddenField: "hiddenRequest" }]);
    expect(inside.fresh()).toEqual({ hiddenField: "hiddenValue" });
    expect(captured().filter((each) => /hidden(?!Field)/.test(each))).toEqual([]);

    vault.react(open.State, () => {});
    await expect.poll(names).toContain("hiddenProgram");
  });
});
